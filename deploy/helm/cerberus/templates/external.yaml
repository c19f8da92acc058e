{{- $external := .Values.external | default dict }}
{{- if $external.domain }}
{{- range $i := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "cerberus.name" $) $i }}
{{- $host := print $pod "." $external.domain }}
{{- /* Each release of ExternalDNS reads only one of these by default. */}}
{{- $dns := dict "external-dns.kubernetes.io/hostname" $host "external-dns.alpha.kubernetes.io/hostname" $host }}
---
# A client chooses the member of each call, so each node has a Service of its own.
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}
  labels:
    {{- include "cerberus.labels" $ | nindent 4 }}
  annotations:
    {{- merge $dns ($external.annotations | default dict) | toYaml | nindent 4 }}
spec:
  type: {{ $external.serviceType | default "LoadBalancer" }}
  # Peers use this address too, and a node becomes ready only after they have reached it.
  publishNotReadyAddresses: true
  selector:
    {{- include "cerberus.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - { name: https, port: 7411, targetPort: https }
{{- end }}
{{- end }}
