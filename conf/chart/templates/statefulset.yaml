{{- /* Nothing in the pod may depend on `replicas`: a rollout while members leave would cost the quorum. */}}
{{- $name := include "swift-etcd.name" . }}
{{- $labels := include "swift-etcd.selector" . | fromYaml }}
{{- $ownPods := dict "matchLabels" $labels }}
{{- $needsRclone := or .Values.backup.remote .Values.restore.to -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "swift-etcd.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ include "swift-etcd.headless" . }}
  replicas: {{ .Values.replicas }}
  # The first member would never be ready alone.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    {{- toYaml $ownPods | nindent 4 }}
  template:
    metadata:
      labels:
        {{- merge (dict) $labels .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: etcd
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      # Otherwise the services become variables named ETCD_…, which are the server's settings.
      enableServiceLinks: false
      # Left out, the account of an earlier chart would stay, by the deprecated field `serviceAccount`.
      serviceAccountName: {{ .Values.serviceAccountName | default "default" | quote }}
      automountServiceAccountToken: false
      # The controller stops pods whatever state the others are in, so a member waits until it can be spared.
      terminationGracePeriodSeconds: {{ include "swift-etcd.gracePeriod" . }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName"
        "topologySpreadConstraints" }}
      {{- if get $.Values . }}{{ pick $.Values . | toYaml | nindent 6 }}{{ end }}
      {{- end }}
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          {{- if eq .Values.spreading "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {{ toJson $ownPods }}}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  {{- toYaml $ownPods | nindent 18 }}
            {{- end }}
        {{- end }}
      {{- if $needsRclone }}
      initContainers:
        - name: tools
          {{- include "swift-etcd.container" . | nindent 10 }}
          command: [etcdutl, archive, install, /tools]
          resources: {{ toJson .Values.backup.resources }}
          volumeMounts:
            - {name: tools, mountPath: /tools}
        {{- if .Values.restore.to }}
        {{- $remote := .Values.restore.from | default .Values.backup.remote }}
        - name: fetch
          args: [fetch, --unless-data-in=/var/lib/etcd/data, {{ quote $remote }}, /restore]
          {{- include "swift-etcd.archive" . | nindent 10 }}
            - {name: restore, mountPath: /restore}
        {{- end }}
      {{- end }}
      containers:
        - name: etcd
          {{- include "swift-etcd.server" . | nindent 10 }}
        {{- with .Values.backup.remote }}
        - name: backup
          args: [copy, --every={{ $.Values.backup.interval }}, /var/lib/etcd/archive, {{ quote . }}]
          {{- include "swift-etcd.archive" $ | nindent 10 }}
        {{- end }}
      volumes:
        - {name: members, configMap: {name: {{ $name }}-members}}
        {{- range $role, $secret := include "swift-etcd.secrets" . | fromYaml }}
        - {name: {{ $role }}, secret: {secretName: {{ quote $secret }}}}
        {{- end }}
        {{- with .Values.rootPassword.secret }}
        - name: root
          secret:
            secretName: {{ quote . }}
            items: [{key: {{ quote $.Values.rootPassword.key }}, path: password}]
        {{- end }}
        {{- if $needsRclone }}
        - {name: tools, emptyDir: {}}
        {{- end }}
        {{- with .Values.backup.secret }}
        - {name: remotes, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- if .Values.restore.to }}
        - {name: restore, emptyDir: {}}
        {{- end }}
        {{- with (.Values.restore.snapshot).claim }}
        - {name: restore, persistentVolumeClaim: {claimName: {{ quote . }}, readOnly: true}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- with .Values.storage.annotations }}
        annotations: {{ toJson . }}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
