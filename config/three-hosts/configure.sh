#!/bin/sh
# Usage: sh configure.sh n1.yaml n2.yaml ...
#
# Installs each configuration on its host as /etc/holdfast/node.yaml, with ca.pem and the certificate and key of that host
# from the folder tls. The certificate names the host: the file with "certificate: lock-1.pem" goes to lock-1.
# Hosts get only the hashes of the tokens in access-tokens, so their disks give no access. A cluster imports these
# tokens once, as its first administrators. Afterwards, only 'holdfast auth' changes access.
# Needs openssl, ssh, and sudo without a password on the hosts. Restarts no node.
set -eu
export LC_ALL=C

[ $# -gt 0 ] || { echo "usage: sh configure.sh FILE..." >&2 && exit 2; }
[ -r access-tokens ] || { echo "cannot read the file access-tokens in this folder" >&2 && exit 2; }
hash_line() {
  case $1 in
    '' | '#'*) ;;
    'sha256 '*) printf '%s\n' "$1" ;;
    *[!!-~]*) echo "access-tokens has a token with a space or another character than visible ASCII" >&2 && exit 2 ;;
    ????????????????*) printf %s "$1" | openssl dgst -sha256 | sed 's/.* /sha256 /' ;;
    *) echo "access-tokens has a token with fewer than 16 characters" >&2 && exit 2 ;;
  esac
}
hashes=$(tr -d '\r' <access-tokens | sed 's/[[:space:]]#.*//' |
  while read -r line || [ -n "$line" ]; do hash_line "$line"; done)
echo "$hashes" | grep -q '^sha256 ' || { echo "access-tokens has no token; write one on each line" >&2 && exit 2; }
# 'holdfast init' gives this file to the hosts, so that they never get the tokens themselves.
echo "$hashes" >access-tokens.hosts.new
mv access-tokens.hosts.new access-tokens.hosts
for file; do
  host=$(sed -n "s/^ *certificate: *[\"']\{0,1\}\([A-Za-z0-9][A-Za-z0-9._-]*\)\.pem.*/\1/p" "$file")
  [ -n "$host" ] || { echo "$file names no host: it needs a line 'certificate: HOST.pem'" >&2 && exit 2; }
  grep -q '^ *raft: *required' "$file" || { echo "$file needs a line 'raft: required' below 'tls:'" >&2 && exit 2; }
  folder=$(ssh "$host" mktemp -d) # only this user can read the key there
  scp -q "$file" "$host:$folder/node.yaml"
  scp -q tls/ca.pem "tls/$host.pem" "tls/$host.key" "$host:$folder"
  # shellcheck disable=SC2029 # the folder is meant to be expanded here
  echo "$hashes" |
    ssh "$host" "trap 'rm -r $folder' EXIT; cat >$folder/access-tokens && sudo install -m 640 -g holdfast $folder/* /etc/holdfast"
  echo "configured $host with $file"
done
