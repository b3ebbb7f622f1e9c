# Makes the member of a stopped pod the only member of a new group, after the loss of the quorum.
# The script "run" fills in the pod's name.
apiVersion: batch/v1
kind: Job
metadata:
  name: kv-rescue
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: recover
          image: kv:1
          command: [raftctl, recover, --all, /data/kv, --yes, --tls, /certs/admin]
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: certs, mountPath: /certs}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-POD}
        - name: certs
          secret: {secretName: kv-certs}
