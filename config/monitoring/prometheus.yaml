# 'holdfast init' writes this file for its cluster. This one is for other clusters,
# whose nodes have TLS, client certificates and permissions. Make the credentials with:
#
#   holdfast certs --client prometheus
#   holdfast auth create prometheus --allow read=metrics/ > prometheus.token
#
# Alerts name only the jobs that this principal may read; --allow read gives it all names.
# For nodes without them, or for the port bind.metrics, remove scheme, tls_config and authorization.
global: { scrape_interval: 15s, evaluation_interval: 15s }
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: holdfast
    scheme: https
    tls_config: { ca_file: ca.pem, cert_file: prometheus.pem, key_file: prometheus.key }
    authorization: { credentials_file: prometheus.token }
    static_configs:
      # One item for each cluster.
      - targets: ["lock-1:7431", "lock-2:7431", "lock-3:7431"]
        labels: { cluster: prod }
