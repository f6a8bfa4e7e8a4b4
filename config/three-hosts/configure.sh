#!/bin/sh
# Usage: sh configure.sh n1.yaml n2.yaml ...
#
# Installs each configuration on its host as /etc/holdfast/node.yaml, with the file access-tokens, and with ca.pem and
# the certificate and key of that host from the folder tls. The certificate names the host: the file with
# "certificate: lock-1.pem" goes to lock-1.
# Needs ssh, and sudo without a password on the hosts. Restarts no node.
set -eu

[ $# -gt 0 ] || { echo "usage: sh configure.sh FILE..." >&2 && exit 2; }
for file; do
  host=$(sed -n "s/^ *certificate: *[\"']\{0,1\}\([A-Za-z0-9][A-Za-z0-9._-]*\)\.pem.*/\1/p" "$file")
  [ -n "$host" ] || { echo "$file names no host: it needs a line 'certificate: HOST.pem'" >&2 && exit 2; }
  folder=$(ssh "$host" mktemp -d) # only this user can read the key there
  scp -q "$file" "$host:$folder/node.yaml"
  scp -q access-tokens tls/ca.pem "tls/$host.pem" "tls/$host.key" "$host:$folder"
  # shellcheck disable=SC2029 # the folder is meant to be expanded here
  ssh "$host" "trap 'rm -r $folder' EXIT; sudo install -m 640 -g holdfast $folder/* /etc/holdfast"
  echo "configured $host with $file"
done
