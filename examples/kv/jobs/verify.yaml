# Downloads and verifies a backup while the store still runs. It has the images and the secret of
# restore.yaml, so it also shows that a restore can start. The script "run" fills in the name.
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
      containers:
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
      volumes:
        - name: backup
          emptyDir: {}
        - name: rclone
          secret: {secretName: kv-rclone}
