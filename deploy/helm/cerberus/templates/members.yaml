# These settings are outside the pod template, so that changing them restarts no voter.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cerberus.name" . }}-members
  labels:
    {{- include "cerberus.labels" . | nindent 4 }}
data:
  CERBERUS_JOIN: {{ include "cerberus.nodes" . | quote }}
  CERBERUS_EXPECT: {{ .Values.founding | ternary (int .Values.replicas) 0 | quote }}
