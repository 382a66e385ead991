apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "edgerelay.name" . }}
  labels: {{- include "edgerelay.labels" . | nindent 4 }}
data:
  config.yaml: |
    {{- include "edgerelay.config" . | nindent 4 }}
    {{- /*
    The name in join lacks pods that are not scheduled, and these may have the data. Without this setting, three empty
    nodes would found a second cluster. It is not part of edgerelay.config, so that scaling restarts no node.
    */}}
    {{- if and (gt (int .Values.replicas) 3) (not (hasKey .Values.config "bootstrap-expect")) }}
    bootstrap-expect: {{ min .Values.replicas 9 }}
    {{- end }}
