{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "edgerelay.name" . }}
  labels:
    {{- include "edgerelay.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/name # the alerts expect the job edgerelay
  selector:
    matchLabels:
      {{- include "edgerelay.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.tls.secret }}
      scheme: https
      tlsConfig: {insecureSkipVerify: true} # the certificate has the service's name, not the pods' addresses
      {{- end }}
      authorization:
        credentials: {{- toYaml .Values.serviceMonitor.keySecret | nindent 10 }}
{{- if .Values.readers }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "edgerelay.name" . }}-source
  labels:
    {{- include "edgerelay.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/name # the alerts expect the job edgerelay-source
  podTargetLabels: [reader]
  selector:
    matchLabels: {{- include "edgerelay.readers" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval }}
      # The alerts tell releases apart by this label, which the nodes get from their service.
      relabelings: [{targetLabel: service, replacement: {{ include "edgerelay.name" . }}-nodes}]
{{- end }}
{{- end }}
