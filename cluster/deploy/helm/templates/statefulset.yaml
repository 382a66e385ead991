{{- $name := include "edgerelay.name" . }}
{{- $image := include "edgerelay.image" . }}
{{- $managed := ne .Values.certManager.issuer "" }}
{{- $single := eq (int .Values.replicas) 1 }}
{{- $restore := .Values.restore | default dict }}
{{- include "edgerelay.check" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "edgerelay.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # A new cluster needs all its nodes to become ready. Upgrades still restart one node after the other.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "edgerelay.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "edgerelay.labels" . | nindent 8 }}
        {{- with $.Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "edgerelay.config" . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "edgerelay.pod" . | nindent 6 }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      # Without Honor, a tainted machine counts as an empty one, and no other machine may take a second pod.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "edgerelay.selector" . | nindent 14 }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "edgerelay.selector" . | nindent 14 }}
      {{- if or $restore.file (not $managed) }}
      initContainers:
      {{- end }}
      {{- if $restore.file }}
        # Fills an empty disk. When the pod starts again, it leaves the restored data unchanged.
        - name: restore
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - cluster
            - restore
            - {{ print "/backups/" (trimPrefix "/backups/" $restore.file) | quote }}
            - --data-dir={{ get (include "edgerelay.config" . | fromYaml) "data-dir" }}
            - --node-id={{ $name }}-0
            {{- if $restore.secret }}
            - --secret-key=/etc/edgerelay/restore/secret.key
            {{- else }}
            - --admin-key-file=/etc/edgerelay/restore/admin.key
            {{- end }}
          {{- include "edgerelay.container" . | nindent 10 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: restore-backups, mountPath: /backups, readOnly: true}
            - {name: restore-key, mountPath: /etc/edgerelay/restore, readOnly: true}
      {{- end }}
      {{- if not $managed }}
        # Makes the node's certificate. Only this container sees the CA's key.
        - name: certificate
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [cluster, init-ca, --dir=/certs, $(POD_NAME)]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          {{- include "edgerelay.container" . | nindent 10 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: certs, mountPath: /certs}
            {{- range list "ca.pem" "ca.key" "join.token" }}
            - {name: ca, mountPath: /certs/{{ . }}, subPath: {{ . }}, readOnly: true}
            {{- end }}
      {{- end }}
      containers:
        - name: edgerelay
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - serve
            - --config=/etc/edgerelay/config.yaml
            - --cluster-addr=[$(POD_IP)]:7070
            {{- if $managed }}
            - --cluster-cert=/certs/tls.crt
            - --cluster-key=/certs/tls.key
            {{- else if $single }}
            # Only the first pod may start without --join. Further ones would be clusters of their own.
            - --cluster-cert=/certs/{{ $name }}-0.pem
            - --cluster-key=/certs/{{ $name }}-0.key
            {{- else }}
            - --cluster-cert=/certs/$(POD_NAME).pem
            - --cluster-key=/certs/$(POD_NAME).key
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            # Kubernetes 1.35 and later copies this label from the machine to the pod.
            - name: EDGERELAY_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # For commands: kubectl exec {{ $name }}-0 -- edgerelay doctor
            - name: EDGERELAY_API_KEY
              valueFrom: {secretKeyRef: {name: {{ include "edgerelay.secret" . }}, key: admin.key}}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: cluster, containerPort: 7070}
            {{- with include "edgerelay.inboundPort" . }}
            - {name: inbound, containerPort: {{ . }}}
            {{- end }}
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls.secret "") }}}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: {{ ternary "HTTPS" "HTTP" (ne .Values.tls.secret "") }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          {{- include "edgerelay.container" . | nindent 10 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: config, mountPath: /etc/edgerelay/config.yaml, subPath: config.yaml, readOnly: true}
            - {name: secret, mountPath: /etc/edgerelay/secret, readOnly: true}
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /etc/edgerelay/tls, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: secret
          secret:
            secretName: {{ include "edgerelay.secret" . }}
            defaultMode: 0440
            items:
              - {key: admin.key, path: admin.key}
              - {key: join.token, path: join.token}
              {{- if not $managed }}
              - {key: ca.pem, path: ca.pem}
              {{- end }}
        {{- if $managed }}
        - name: certs
          csi:
            driver: csi.cert-manager.io
            readOnly: true
            volumeAttributes:
              csi.cert-manager.io/issuer-name: {{ .Values.certManager.issuer }}
              csi.cert-manager.io/issuer-kind: {{ .Values.certManager.kind }}
              csi.cert-manager.io/dns-names: ${POD_NAME}
              csi.cert-manager.io/key-usages: digital signature,key encipherment,server auth,client auth
              csi.cert-manager.io/fs-group: "65532"
        {{- else }}
        - name: certs
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        - name: ca
          secret:
            secretName: {{ include "edgerelay.secret" . }}
            defaultMode: 0440
        {{- end }}
        {{- if .Values.tls.secret }}
        - name: tls
          secret: {secretName: {{ .Values.tls.secret }}, defaultMode: 0440}
        {{- end }}
        {{- if $restore.file }}
        - name: restore-backups
          persistentVolumeClaim:
            claimName: {{ required "restore.claim must name the claim with the backup" $restore.claim | quote }}
        - name: restore-key
          secret:
            secretName: {{ coalesce $restore.secret $restore.adminKeySecret (include "edgerelay.secret" .) | quote }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
