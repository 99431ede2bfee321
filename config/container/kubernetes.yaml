# Three nodes, and the Services db-write and db-read.  They need the Secret "db", and the image
# in place of "pg_leader".  See docs/guide/containers.md.

# The nodes have to find each other before any is ready.
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports:
    - {name: postgresql, port: 5432}
    - {name: election, port: 5433, protocol: UDP}
    - {name: http, port: 8008}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 3
  # No node becomes ready alone.
  podManagementPolicy: Parallel
  # Until the caches of DNS have a node's new address.
  minReadySeconds: 30
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: db}
      containers:
        - name: postgres
          image: pg_leader
          imagePullPolicy: IfNotPresent
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: DOMAIN, value: "db.$(NAMESPACE).svc.cluster.local"}
            - {name: PG_LEADER_NODES, value: "db-0.$(DOMAIN),db-1.$(DOMAIN),db-2.$(DOMAIN)"}
            - {name: PG_LEADER_SECRET_FILE, value: /run/secrets/db/cluster}
            - {name: POSTGRES_PASSWORD_FILE, value: /run/secrets/db/password}
          ports:
            - {name: postgresql, containerPort: 5432}
            - {name: election, containerPort: 5433, protocol: UDP}
            - {name: http, containerPort: 8008}
          # Nobody answers while a node waits, or makes its first clone.  This allows a day.
          startupProbe:
            httpGet: {path: /liveness, port: 8008}
            periodSeconds: 2
            failureThreshold: 43200
          livenessProbe:
            httpGet: {path: /liveness, port: 8008}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: "/readiness?lag=16MB", port: 8008}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql}
            - {name: secret, mountPath: /run/secrets/db, readOnly: true}
            - {name: scripts, mountPath: /docker-entrypoint-initdb.d, readOnly: true}
            - {name: socket, mountPath: /run/postgresql}
            - {name: tmp, mountPath: /tmp}
            - {name: shm, mountPath: /dev/shm}
      volumes:
        - {name: secret, secret: {secretName: db}}
        - {name: scripts, configMap: {name: db-init, optional: true}}
        - {name: socket, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: shm, emptyDir: {medium: Memory}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: db}
---
# A Service cannot select the primary unless a pod may change labels.  HAProxy asks the nodes.
apiVersion: apps/v1
kind: Deployment
metadata: {name: db-proxy}
spec:
  replicas: 2
  selector:
    matchLabels: {app: db-proxy}
  template:
    metadata:
      labels: {app: db-proxy}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: db-proxy}
      containers:
        - name: haproxy
          image: pg_leader
          imagePullPolicy: IfNotPresent
          command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: DOMAIN, value: "db.$(NAMESPACE).svc.cluster.local"}
            - {name: DB0, value: "db-0.$(DOMAIN)"}
            - {name: DB1, value: "db-1.$(DOMAIN)"}
            - {name: DB2, value: "db-2.$(DOMAIN)"}
          ports:
            - {name: write, containerPort: 5000}
            - {name: read, containerPort: 5001}
          # HAProxy takes each server for the primary until its first check.
          readinessProbe:
            tcpSocket: {port: 5000}
            initialDelaySeconds: 5
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db-proxy}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: db-proxy}
---
apiVersion: v1
kind: Service
metadata: {name: db-write}
spec:
  selector: {app: db-proxy}
  ports:
    - {name: postgresql, port: 5432, targetPort: write}
---
apiVersion: v1
kind: Service
metadata: {name: db-read}
spec:
  selector: {app: db-proxy}
  ports:
    - {name: postgresql, port: 5432, targetPort: read}
