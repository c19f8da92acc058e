apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "cerberus.name" . }}
  labels:
    {{- include "cerberus.labels" . | nindent 4 }}
spec:
  # Blobs have two copies, so even a large cluster can spare only one node at a time.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "cerberus.selector" . | nindent 6 }}
