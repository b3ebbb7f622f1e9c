# Moves the data of a stopped pod to /data/kv/aside-NUMBER, so that the pod starts empty.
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
        - name: set-aside
          image: kv:1
          command: [raftctl, wal, set-aside, /data/kv, --yes]
          volumeMounts:
            - {name: data, mountPath: /data}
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
