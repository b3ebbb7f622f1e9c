# Changes nothing. It has the image and the secret of recover.yaml, so it shows that a recovery can
# start, before any pod is stopped.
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
        - name: check
          image: kv:1
          command: [raftctl, --version]
          volumeMounts:
            - {name: certs, mountPath: /certs}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      volumes:
        - name: certs
          secret: {secretName: kv-certs}
