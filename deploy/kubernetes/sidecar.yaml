# Gives an application a vendor's sealed model at http://127.0.0.1:7490. It needs Kubernetes 1.29.
# docs/score/replicas.md explains it. Set the images and the budget, and copy the model, node,
# author and price from the vendor's command.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: loans
spec:
  selector:
    matchLabels: { app: loans }
  template:
    metadata:
      labels: { app: loans }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "7491" }
    spec:
      # After SIGTERM, the sidecar finishes its calls and deletes its keys from the nodes.
      terminationGracePeriodSeconds: 240
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # It listens before the application starts, and stops after it. Until it has opened the
        # model, calls get 503.
        - name: cerberus
          restartPolicy: Always
          image: registry.example.com/cerberus:VERSION
          args:
            - serve
            - risk@sha256:DIGEST
            - --node=https://scores.example.com:7411
            - --author=0xAUTHOR
            - --max-price=0.01
            - --budget=1000
            - --budget-period=24h
            - --keep-trying
            - --queue-timeout=5s
            # If no result can reach the vendor or the public, add --confidential-results.
            - --metrics-listen=:7491
            - --json
          env:
            - name: CERBERUS_IDENTITY
              value: /identity/identity.key
            - name: CERBERUS_HOME
              value: /scratch/home
            - name: TMPDIR
              value: /scratch
            - &key
              name: CERBERUS_API_KEY
              valueFrom:
                secretKeyRef: { name: cerberus-api, key: key }
          ports:
            - { name: metrics, containerPort: 7491 }
          # There is no readiness probe, because an unready sidecar makes the whole pod unready.
          startupProbe:
            httpGet: { path: /livez, port: 7491 }
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: 7491 }
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: { cpu: "1", memory: 2Gi }
          securityContext: &restricted
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: identity, mountPath: /identity, readOnly: true }
            - { name: scratch, mountPath: /scratch }
      containers:
        - name: application
          image: registry.example.com/loans:VERSION
          env: [*key]
          securityContext: *restricted
      volumes:
        - name: identity
          secret: { secretName: cerberus-identity, defaultMode: 0440 }
        - name: scratch
          emptyDir: {}
