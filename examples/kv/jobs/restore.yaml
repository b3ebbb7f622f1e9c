# Replaces the data of the stopped pod kv-1 by a backup, whose only member has the ID 1. Nothing
# changes unless the backup is intact. The script "run" fills in the names.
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
      initContainers:
        - name: download
          image: rclone/rclone:1
          command: [rclone, copy, "offsite:kv/BACKUP", /backup]
          env:
            - {name: RCLONE_CONFIG, value: /etc/rclone/rclone.conf}
          volumeMounts:
            - {name: backup, mountPath: /backup}
            - {name: rclone, mountPath: /etc/rclone}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
        - name: verify
          image: kv:1
          command: [raftctl, verify, /backup]
          env:
            - {name: RAFTCTL_ALLOW_MISSING, value: "true"}
          volumeMounts:
            - {name: backup, mountPath: /backup}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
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
      containers:
        - name: restore
          image: kv:1
          command: [raftctl, restore, --all, /backup, /data/kv]
          volumeMounts:
            - {name: backup, mountPath: /backup}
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
        - name: backup
          emptyDir: {}
        - name: rclone
          secret: {secretName: kv-rclone}
