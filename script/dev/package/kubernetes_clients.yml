# The applications of check_kubernetes.pl.  One on each host connects for each row, and prints what became of it.
# It is patient, so that no timeout of its own hides a pause.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: client}
spec:
  selector:
    matchLabels: {app: client}
  template:
    metadata:
      labels: {app: client}
    spec:
      tolerations:
        - operator: Exists
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: client
          image: pg_leader
          imagePullPolicy: Never
          command:
            - bash
            - -c
            - |
              while sleep 0.4; do
                row=$HOST-$EPOCHREALTIME
                if error=$(psql -Xq -h db-write -c "INSERT INTO written VALUES ('$row')" 2>&1); then
                  echo "committed $HOST $EPOCHREALTIME $row"
                else
                  echo "failed $HOST $EPOCHREALTIME ${error//$'\n'/ }"
                fi
              done
          env:
            - name: HOST
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - {name: PGUSER, value: app}
            - {name: PGPASSWORD, value: app}
            - {name: PGDATABASE, value: postgres}
            - {name: PGCONNECT_TIMEOUT, value: "30"}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
