# Runs replicas of the scoring server at https://cerberus-serve:7490. It needs Kubernetes 1.30.
# docs/score/replicas.md explains it. Set the image, the budget and the address of Redis, and copy
# the model, node, author and price from the vendor's command.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cerberus-serve
spec:
  # The autoscaler sets the number of replicas.
  selector:
    matchLabels: { app: cerberus-serve }
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  template:
    metadata:
      labels: { app: cerberus-serve }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "7491" }
    spec:
      # After SIGTERM, the server finishes its calls and deletes its keys from the nodes.
      terminationGracePeriodSeconds: 240
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: cerberus-serve }
      containers:
        - name: cerberus
          image: registry.example.com/cerberus:VERSION
          args:
            - serve
            - risk@sha256:DIGEST
            - --node=https://scores.example.com:7411
            - --author=0xAUTHOR
            - --max-price=0.01
            # Each replica has its own budget.
            - --budget=1000
            - --budget-period=24h
            - --keep-trying
            - --queue-timeout=5s
            # If no result can reach the vendor or the public, add --confidential-results.
            - --replies=redis://redis:6379
            - --listen=:7490
            - --api-keys=/api/key
            - --tls-cert=/tls/tls.crt
            - --tls-key=/tls/tls.key
            - --metrics-listen=:7491
            - --json
          env:
            - name: CERBERUS_IDENTITY
              value: /identity/identity.key
            - name: CERBERUS_HOME
              value: /scratch/home
            - name: TMPDIR
              value: /scratch
            - name: CERBERUS_REPLIES_PASSWORD
              valueFrom:
                secretKeyRef: { name: cerberus-redis, key: password, optional: true }
          ports:
            - { name: https, containerPort: 7490 }
            - { name: metrics, containerPort: 7491 }
          livenessProbe:
            httpGet: { path: /livez, port: 7491 }
            timeoutSeconds: 5
            failureThreshold: 6
          # Without "replica", an outage of the vendor or of Redis would empty the Service.
          readinessProbe:
            httpGet: { path: "/readyz?replica", port: 7491 }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # The pod takes calls until every proxy has removed it.
            preStop:
              sleep: { seconds: 10 }
          resources:
            requests: { cpu: "1", memory: 2Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: identity, mountPath: /identity, readOnly: true }
            # With a subPath, the pod would not see a changed Secret.
            - { name: api, mountPath: /api, readOnly: true }
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: scratch, mountPath: /scratch }
      volumes:
        - name: identity
          secret: { secretName: cerberus-identity, defaultMode: 0440 }
        - name: api
          secret: { secretName: cerberus-api, defaultMode: 0440 }
        - name: tls
          secret: { secretName: cerberus-serve-tls, defaultMode: 0440 }
        - name: scratch
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: cerberus-serve
spec:
  selector: { app: cerberus-serve }
  ports:
    - { name: https, port: 7490, targetPort: https }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cerberus-serve
spec:
  selector:
    matchLabels: { app: cerberus-serve }
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: cerberus-serve
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: cerberus-serve }
  minReplicas: 2
  # With CKKS, the vendor stores and caches the keys of each replica.
  maxReplicas: 4
  # Waiting calls would be the wrong signal: they also grow when the vendor is slow.
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 70 }
  behavior:
    # A new replica is busy with its keys at first, and so is costly to replace.
    scaleUp: { stabilizationWindowSeconds: 120 }
    scaleDown: { stabilizationWindowSeconds: 900 }
