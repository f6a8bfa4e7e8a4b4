{{- if .Values.tls.certManager.enabled -}}
{{- if not .Values.tls.certManager.issuerRef -}}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-self-signed
  {{- include "holdfast.metadata" (list . dict dict) }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}-ca
  {{- include "holdfast.metadata" (list . dict dict) }}
spec:
  isCA: true
  commonName: Holdfast CA
  secretName: {{ .Release.Name }}-ca
  duration: 87600h
  # With a new key, the certificates of nodes and clients would no longer be valid.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: {{ .Release.Name }}-self-signed }
---
# Also signs the certificates of clients.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-ca
  {{- include "holdfast.metadata" (list . dict dict) }}
spec:
  ca: { secretName: {{ .Release.Name }}-ca }
---
{{ end -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}
  {{- include "holdfast.metadata" (list . dict dict) }}
spec:
  secretName: {{ .Values.tls.secretName | quote }}
  # Not a valid name of a principal, so the certificate alone has no permissions.
  commonName: Holdfast node
  dnsNames:
    {{- range splitList " " (print (include "holdfast.hosts" .) " " (include "holdfast.serviceHosts" .)) }}
    - {{ . }}
    {{- end }}
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, encoding: PKCS8 }
  issuerRef: {{ .Values.tls.certManager.issuerRef | default (dict "kind" "Issuer" "name" (print .Release.Name "-ca")) | toJson }}
{{- end }}
