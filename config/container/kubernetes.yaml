# Three nodes, and the Services db-write and db-read.  They need the Secret "db", and the image
# in place of "pg_leader".  See docs/guide/containers.md.
#
# For TLS on port 8008, give the nodes a certificate as that page says, and the argument
# --set=pg_leader.http_ssl=on.  Add "scheme: HTTPS" to each httpGet for that port; the probes need no
# certificate of their own, even with verify-ca.  Mount the authority in db-proxy, and name its file
# in the variable CHECK_CA_FILE there; see haproxy.cfg.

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
metadata:
  name: db
  labels: {app.kubernetes.io/name: pg-leader}
spec:
  serviceName: db
  replicas: 3
  # No node becomes ready alone.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db, app.kubernetes.io/name: pg-leader}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Five minutes for preStop, and two for the shutdown.
      terminationGracePeriodSeconds: 420
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A pod waits for a host of its own, as nothing would move it later.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: db}
      # DoNotSchedule is stricter, but needs this label on the hosts.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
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
            # A server that hangs would use up all of the pod's own period.
            terminationGracePeriodSeconds: 20
          readinessProbe:
            httpGet: {path: "/readiness?lag=16MB", port: 8008}
            # DNS keeps a pod's former address for 30 s.  Until the proxies have the new one, no update or drain
            # should make this node the primary.  The majority does not depend on it.
            initialDelaySeconds: 35
            periodSeconds: 5
            timeoutSeconds: 3
          # Waits until the cluster can do without this node.
          lifecycle:
            preStop:
              exec: {command: [pg_leaderctl, prepare-stop, --timeout=300]}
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
# A rolling update ignores the budget.  So this keeps controllers from deleting a ready pod while
# another is missing.  It and its binding serve all namespaces, and take an administrator's rights.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: pg-leader}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE]}
    objectSelector:
      matchLabels: {app.kubernetes.io/name: pg-leader}
  matchConditions:
    # "kubectl delete" and the garbage collector state this option.
    - name: by-a-controller
      expression: "!has(request.options.propagationPolicy)"
    - name: of-a-ready-pod
      expression: >-
        !has(oldObject.metadata.deletionTimestamp) && has(oldObject.status.conditions) &&
        oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  validations:
    - message: another node of pg_leader is not available
      expression: >-
        !oldObject.metadata.ownerReferences.exists(owner, owner.uid == params.metadata.uid) ||
        params.status.availableReplicas >= params.spec.replicas
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: pg-leader}
spec:
  policyName: pg-leader
  validationActions: [Deny]
  paramRef:
    parameterNotFoundAction: Allow
    selector:
      matchLabels: {app.kubernetes.io/name: pg-leader}
---
# A Service cannot select the primary unless a pod may change labels.  HAProxy asks the nodes.
# Clients use the proxy on their own host, because a Service sends connections to the pods of a lost
# host for most of a minute.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: db-proxy
  labels: {app: db-proxy}
spec:
  # A proxy is stopped only when its successor is ready.
  updateStrategy:
    rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}
  selector:
    matchLabels: {app: db-proxy, app.kubernetes.io/name: pg-leader-proxy}
  template:
    metadata:
      labels: {app: db-proxy, app.kubernetes.io/name: pg-leader-proxy}
    spec:
      # Each host that has clients needs a proxy, whatever its taints are.
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
        - operator: Exists
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        seccompProfile: {type: RuntimeDefault}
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
          livenessProbe:
            httpGet: {path: /liveness, port: 8404}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 4
            terminationGracePeriodSeconds: 1
          # A proxy is ready once it has found a primary, and stays so during a failover.
          readinessProbe:
            httpGet: {path: /readiness, port: 8404}
            periodSeconds: 1
            timeoutSeconds: 5
          # Connections arrive until the host has noticed that this pod is leaving.
          lifecycle:
            preStop:
              sleep: {seconds: 10}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
apiVersion: v1
kind: Service
metadata: {name: db-write}
spec:
  selector: {app: db-proxy, app.kubernetes.io/name: pg-leader-proxy}
  internalTrafficPolicy: Local
  ports:
    - {name: postgresql, port: 5432, targetPort: write}
---
apiVersion: v1
kind: Service
metadata: {name: db-read}
spec:
  selector: {app: db-proxy, app.kubernetes.io/name: pg-leader-proxy}
  internalTrafficPolicy: Local
  ports:
    - {name: postgresql, port: 5432, targetPort: read}
