# Frees space on the volume of the backups. It deletes the files of one backup there, each only when
# the remote has it. The script "run" fills in the name.
apiVersion: batch/v1
kind: Job
metadata:
  name: kv-offload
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
        - name: offload
          image: rclone/rclone:1
          command: [rclone, move, /backups/kv, "offsite:kv", --include, "/BACKUP/**",
                    --delete-empty-src-dirs, --verbose]
          env:
            - {name: RCLONE_CONFIG, value: /etc/rclone/rclone.conf}
          volumeMounts:
            - {name: backups, mountPath: /backups}
            - {name: rclone, mountPath: /etc/rclone}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      volumes:
        - name: backups
          persistentVolumeClaim: {claimName: kv-backups}
        - name: rclone
          secret: {secretName: kv-rclone}
