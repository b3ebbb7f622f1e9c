# Three members of the key-value store, for Kubernetes 1.30 or later. docs/operating/kubernetes.md
# shows how to install and operate them.
#
# Other pods reach the store at http://kv-http/kv/KEY, the status page at /raft/, and the metrics
# at /metrics.

# The members find each other by the names kv-1.kv, kv-2.kv and kv-3.kv.
apiVersion: v1
kind: Service
metadata:
  name: kv
spec:
  clusterIP: None
  # All founders must meet before the first of them is ready.
  publishNotReadyAddresses: true
  selector:
    app: kv
  ports:
    - name: raft
      port: 7001
---
apiVersion: v1
kind: Service
metadata:
  name: kv-http
spec:
  selector:
    app: kv
  ports:
    - name: http
      port: 80
      targetPort: http
---
# A drained node takes one member with it, so that the other two are a majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kv
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: kv
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
spec:
  serviceName: kv
  # Further pods join by themselves. To scale down, follow the manual, which removes their members.
  replicas: 3
  # The number of a pod is the ID of its member, and IDs start at 1.
  ordinals:
    start: 1
  # With the default, the second founder would wait until the first is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: kv
  template:
    metadata:
      labels:
        app: kv
      # Many setups of Prometheus find pods by these. deploy/monitoring has alerts and a dashboard.
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Members on one node would fail together.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: kv
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: kv
          image: kv:1
          # "kubectl describe pod" then shows why a member has failed.
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RAFTACTOR_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            # These stay the same when the group grows, or is restored.
            - name: RAFTACTOR_FOUNDERS
              value: 1=kv-1.kv:7001,2=kv-2.kv:7001,3=kv-3.kv:7001
            - name: RAFTACTOR_JOIN
              value: kv-1.kv:7001,kv-2.kv:7001,kv-3.kv:7001
            - name: RAFTACTOR_ADDRESS
              value: $(POD_NAME).kv:7001
            # A pod starts before DNS knows its name, so it listens on all addresses.
            - name: RAFTACTOR_LISTEN
              value: :7001
            - name: RAFTACTOR_DIR
              value: /data/kv
            # A pod with a damaged volume gets its data from the others, if they have a majority.
            - name: RAFTACTOR_HEAL
              value: "true"
            - name: RAFTACTOR_TLS
              value: /certs/$(POD_NAME).kv
            # For "kubectl exec POD -c kv -- raftctl ...".
            - name: RAFTCTL_AT
              value: $(POD_NAME).kv:7001
            # Below the memory limit, so that Go collects garbage before the kernel ends the pod.
            - name: GOMEMLIMIT
              value: 400MiB
          ports:
            - name: raft
              containerPort: 7001
            - name: http
              containerPort: 8080
          # The process answers when it has read its directory, for which it gets ten minutes.
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 2
            failureThreshold: 300
          # A member that waits for other founders is live, but not ready.
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 2
          # Clients use other pods before this one stops.
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: certs
              mountPath: /certs
              readOnly: true
      volumes:
        - name: certs
          secret:
            secretName: kv-certs
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
