# Three nodes in the namespace quorate. Create the secret `quorate` first: see containers.md in the manual.
apiVersion: v1
kind: ServiceAccount
metadata: {name: quorate, namespace: quorate}
---
# A pod reads the zone of its Kubernetes node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: quorate-read-nodes}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: quorate-read-nodes}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: quorate-read-nodes}
subjects:
  - {kind: ServiceAccount, name: quorate, namespace: quorate}
---
# Gives each pod its name. The names must resolve before the pods are ready, because no pod is ready without a quorum.
apiVersion: v1
kind: Service
metadata: {name: quorate-nodes, namespace: quorate}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: quorate}
  ports:
    - {name: rpc, port: 26357}
    - {name: http, port: 26287}
---
# Clients connect here, and reach only nodes that are ready.
apiVersion: v1
kind: Service
metadata: {name: quorate, namespace: quorate}
spec:
  selector: {app.kubernetes.io/name: quorate}
  ports:
    - {name: sql, port: 26257}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: quorate, namespace: quorate}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: quorate}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: quorate, namespace: quorate}
spec:
  serviceName: quorate-nodes
  replicas: 3
  # The first pod cannot become ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: quorate}
  template:
    metadata:
      labels: {app.kubernetes.io/name: quorate}
    spec:
      serviceAccountName: quorate
      enableServiceLinks: false
      # QUORATE_DRAIN_WAIT and QUORATE_DRAIN_LIMIT, and 15 seconds to move leases and write a checkpoint.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: quorate}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: quorate}
      initContainers:
        - name: locality
          image: quorate:latest
          imagePullPolicy: IfNotPresent
          command: [sh, -c, /usr/libexec/quorate/kubernetes_locality >/run/quorate/locality.toml]
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/quorate}
      containers:
        - name: quorate
          image: quorate:latest
          imagePullPolicy: IfNotPresent
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: QUORATE_ADVERTISE, value: $(POD_NAME).quorate-nodes}
            - name: QUORATE_JOIN
              value: quorate-0.quorate-nodes:26357,quorate-1.quorate-nodes:26357,quorate-2.quorate-nodes:26357
            - {name: QUORATE_BOOTSTRAP, value: "true"}
            - {name: QUORATE_CONFIG, value: /run/quorate/locality.toml}
            - {name: QUORATE_CERTS, value: /etc/quorate/secrets}
            - {name: QUORATE_HBA, value: /etc/quorate/hba.conf}
            - {name: QUORATE_PASSWORD_FILE, value: /etc/quorate/secrets/password}
            - {name: QUORATE_DRAIN_WAIT, value: "5"}
            # A pod waits this long while stopping it would take a quorum away.
            - {name: QUORATE_DRAIN_LIMIT, value: "100"}
            - {name: QUORATE_LOG_FORMAT, value: json}
          ports:
            - {name: sql, containerPort: 26257}
            - {name: rpc, containerPort: 26357}
            - {name: http, containerPort: 26287}
          readinessProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # A restart does not bring a quorum back, so this probe does not ask for one.
          livenessProbe:
            httpGet: {path: /live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          # The node sizes its memory by this limit. A limit on CPU would stall it for tens of milliseconds at a time.
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            - {name: secrets, mountPath: /etc/quorate/secrets, readOnly: true}
            - {name: run, mountPath: /run/quorate, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # Quorate accepts a key that belongs to root and that only its group can read.
        - name: secrets
          secret: {secretName: quorate, defaultMode: 0440}
        - {name: run, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
