package kubetest

import (
	"encoding/json"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

const storageClass = `{
	"metadata": {
		"name": "ext4", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}
	},
	"provisioner": "example.com/kubetest", "allowVolumeExpansion": true
}`

// storage stands in for the driver of the default storage class. It creates volumes, and the
// controller manager binds them.
type storage struct {
	node *node
	// bytes has the size of each claim's volume.
	bytes map[types.UID]int64
}

func newStorage(t *testing.T, n *node) storage {
	const classes = "/apis/storage.k8s.io/v1/storageclasses"
	must(t, callAPI("POST", classes, json.RawMessage(storageClass), nil))
	return storage{n, map[types.UID]int64{}}
}

func (s storage) sync() error {
	var claims corev1.PersistentVolumeClaimList
	if err := callAPI("GET", namespace+"/persistentvolumeclaims", nil, &claims); err != nil {
		return err
	}
	for _, claim := range claims.Items {
		have, want := s.bytes[claim.UID], claim.Spec.Resources.Requests.Storage().Value()
		s.bytes[claim.UID] = want
		if have == 0 {
			s.node.recordFailure(s.provision(claim, want))
		} else if have < want {
			s.node.recordFailure(confirmSize(claim))
		}
	}
	return nil
}

func (s storage) provision(claim corev1.PersistentVolumeClaim, bytes int64) error {
	dir, err := s.node.provision(claim.Name, bytes)
	if err != nil {
		return err
	}
	return callAPI("POST", "/api/v1/persistentvolumes", corev1.PersistentVolume{
		Name: string(claim.UID),
		Spec: corev1.PersistentVolumeSpec{
			Capacity: claim.Spec.Resources.Requests, AccessModes: claim.Spec.AccessModes,
			StorageClassName: *claim.Spec.StorageClassName,
			ClaimRef: &corev1.ObjectReference{
				Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID,
			},
			PersistentVolumeSource: corev1.PersistentVolumeSource{
				HostPath: &corev1.HostPathVolumeSource{Path: dir},
			},
		},
	}, nil)
}

// confirmSize reports that a volume has its claim's new size. The file system does not grow,
// because that needs a capability which root often lacks in a container.
func confirmSize(claim corev1.PersistentVolumeClaim) error {
	capacity := map[string]any{"capacity": claim.Spec.Resources.Requests}
	return errors.Join(
		callAPI("PATCH", "/api/v1/persistentvolumes/"+claim.Spec.VolumeName,
			map[string]any{"spec": capacity}, nil),
		callAPI("PATCH", namespace+"/persistentvolumeclaims/"+claim.Name+"/status",
			map[string]any{"status": capacity}, nil))
}
