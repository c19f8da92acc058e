# Clients pin each node's identity, so they need the pods' own names and no load-balanced address.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cerberus.name" . }}
  labels:
    {{- include "cerberus.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector:
    {{- include "cerberus.selector" . | nindent 4 }}
  ports:
    - { name: https, port: 7411, targetPort: https }
