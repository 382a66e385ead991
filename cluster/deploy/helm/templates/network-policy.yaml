{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "edgerelay.name" . }}
  labels: {{- include "edgerelay.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "edgerelay.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
    {{- if include "edgerelay.inboundPort" . }}
    - ports: [{port: inbound}]
    {{- end }}
    - ports: [{port: cluster}]
      from:
        - podSelector:
            matchLabels: {{- include "edgerelay.selector" . | nindent 14 }}
{{- if .Values.readers }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "edgerelay.name" . }}-source
  labels: {{- include "edgerelay.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "edgerelay.readers" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: metrics}]
{{- end }}
{{- end }}
