package kubetest

import (
	"errors"
	"fmt"
	"os"

	corev1 "k8s.io/api/core/v1"
)

// provision gives a claim a new, empty file system, and returns its directory.
func (n *node) provision(claim string, bytes int64) (string, error) {
	dir, err := os.MkdirTemp(n.dir, claim+"-")
	if err != nil {
		return "", err
	}
	n.mu.Lock()
	n.claims[claim] = dir
	n.mu.Unlock()
	return dir, execute("sh", "-ec", `truncate -s $1 "$0.ext4"
		mkfs.ext4 -q -m 0 -E lazy_journal_init "$0.ext4"
		mount -o loop,noinit_itable "$0.ext4" "$0"
		rm "$0.ext4"`, dir, fmt.Sprint(bytes))
}

// volumeOf returns the directory of a claim's newest volume, or "".
func (n *node) volumeOf(claim string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.claims[claim]
}

// storeSecret replaces the files of a secret, also in running pods.
func (n *node) storeSecret(name string, files map[string][]byte) (err error) {
	for base, data := range files {
		file := n.dir + "/secrets/" + name + "/" + base
		err = errors.Join(err, writeFile(file+".new", string(data)), os.Rename(file+".new", file))
	}
	return err
}

// prepareVolume returns the directory of a pod's volume. Unless it is a secret, group may write it.
func (n *node) prepareVolume(v corev1.Volume, group int64) (dir string, err error) {
	switch {
	case v.Secret != nil:
		dir = n.dir + "/secrets/" + v.Secret.SecretName
		_, err = os.Stat(dir)
		return dir, err
	case v.EmptyDir != nil:
		dir = fmt.Sprint(n.dir, "/empty-", n.lastID.Add(1))
		err = os.Mkdir(dir, 0o700)
	default:
		dir = n.volumeOf(v.PersistentVolumeClaim.ClaimName)
	}
	return dir, errors.Join(err, os.Chown(dir, 0, int(group)), os.Chmod(dir, 0o775|os.ModeSetgid))
}
