# Backs the store up every night, keeps the last seven backups on a volume, and uploads them with
# rclone. See docs/operating/kubernetes.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: kv-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      # Seven backups, the next one, and two that have failed.
      storage: 2Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kv-backup
spec:
  schedule: "0 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A repetition after a failed upload would displace an older backup. kv-upload repeats it.
      backoffLimit: 0
      # This deadline deletes the pod and its log, so it is only for a pod that never starts.
      activeDeadlineSeconds: 4200
      template:
        spec:
          # A run that hangs would prevent all later ones.
          activeDeadlineSeconds: 3600
          # With OnFailure, Kubernetes would delete the pod of a failed Job, and its log.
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
            - name: backup
              image: kv:1
              # The timeout must cover a snapshot, because the member sends nothing meanwhile.
              command: [raftctl, backup, --all, /backups/kv, --keep, "7", --timeout, 10m]
              env:
                - {name: RAFTCTL_AT, value: "kv-1.kv:7001,kv-2.kv:7001,kv-3.kv:7001"}
                - {name: RAFTACTOR_TLS, value: /certs/admin}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: certs, mountPath: /certs}
              resources:
                requests: {cpu: 100m, memory: 128Mi}
                limits: {memory: 512Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
          containers:
            # After the loss of the volume, "rclone sync" would delete the uploaded backups, too.
            - name: upload
              image: rclone/rclone:1
              command: [rclone, copy, /backups/kv, "offsite:kv", --exclude, "*.incomplete-*/**"]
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
            - name: certs
              secret: {secretName: kv-certs}
            - name: rclone
              secret: {secretName: kv-rclone}
---
# A failed backup, as on a full volume, ends its pod before the upload. This CronJob still uploads
# the earlier backups, and it repeats an upload that has failed.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kv-upload
spec:
  schedule: "30 4 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 4200
      template:
        spec:
          activeDeadlineSeconds: 3600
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
            - name: upload
              image: rclone/rclone:1
              command: [rclone, copy, /backups/kv, "offsite:kv", --exclude, "*.incomplete-*/**"]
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
