{{- $name := include "edgerelay.name" . }}
{{- with .Values.backup }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ trunc 45 $name }}-backup
  labels: {{- include "edgerelay.labels" $ | nindent 4 }}
spec:
  schedule: {{ .schedule | default "0 3 * * *" | quote }}
  {{- if ($.Values.restore).file }}
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      # A run that hangs would prevent all later ones.
      activeDeadlineSeconds: 43200
      template:
        metadata:
          labels:
            app.kubernetes.io/name: edgerelay-backup
            app.kubernetes.io/instance: {{ $.Release.Name }}
            {{- with $.Values.podLabels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $.Values.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          {{- include "edgerelay.pod" $ | nindent 10 }}
          restartPolicy: Never
          {{ if .upload }}initContainers{{ else }}containers{{ end }}:
            - name: backup
              image: {{ include "edgerelay.image" $ }}
              imagePullPolicy: {{ $.Values.image.pullPolicy }}
              {{- $args := list "cluster" "backup" "--dir=/backups" (print "--keep=" (.keep | default 7)) }}
              args: {{ concat $args (.args | default list) | toJson }}
              env:
                - name: EDGERELAY_SERVER
                  value: http{{ if $.Values.tls.secret }}s{{ end }}://{{ $name }}:{{ $.Values.service.port }}
                - name: EDGERELAY_API_KEY
                  valueFrom: {secretKeyRef: {name: {{ include "edgerelay.secret" $ }}, key: admin.key}}
              {{- include "edgerelay.backup" . | nindent 14 }}
          {{- if .upload }}
          containers:
            - {{ merge (deepCopy .upload) (dict "name" "upload") (include "edgerelay.backup" . | fromYaml) | toJson }}
          {{- end }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote .claim }}}
            - name: files
              projected: {defaultMode: 0440, sources: {{ .files | default list | toJson }}}
{{- end }}

{{- /* What both containers have in common. */}}
{{- define "edgerelay.backup" -}}
{{ include "edgerelay.container" . }}
resources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 512Mi}
volumeMounts:
  - {name: backups, mountPath: /backups}
  - {name: files, mountPath: /etc/edgerelay/files, readOnly: true}
{{- end }}
