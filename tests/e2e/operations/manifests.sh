#!/bin/bash
# Docker Compose reads the Compose file, and a real Kubernetes API server accepts the manifests and answers the init
# container's script. Nothing starts a container: there is no Docker daemon, scheduler or kubelet.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs curl openssl
tools=$build_dir/orchestrators
[ -x "$tools/bin/kube-apiserver" ] || ! command -v micromamba >/dev/null ||
  timeout 400 micromamba create -y -q -p "$tools" --override-channels -c conda-forge \
    docker-compose etcd kubernetes-client kubernetes-server >/dev/null 2>&1
[ -x "$tools/bin/kube-apiserver" ] || skip "no micromamba that could install Compose and Kubernetes from conda-forge"
PATH=$tools/bin:$PATH
verify_at_end=
files=$root/packaging/container
cd "$cluster_dir" || exit 1
export HOME=$cluster_dir KUBECONFIG=$cluster_dir/kubeconfig

expect "$(docker-compose --file "$files/compose.yaml" config --services 2>&1 | sort | xargs)" \
  "quorate1 quorate2 quorate3 secrets" "Compose's reading of the file"

# The secret of the manual. The API server borrows its certificate.
"$quorate" cert ca --certs ca >/dev/null
"$quorate" cert node --ca ca --certs certs quorate quorate.quorate quorate.quorate.svc localhost >/dev/null
openssl rand -base64 18 >certs/password
openssl genrsa -out accounts.key 2048 2>/dev/null
echo 'admin-token,admin,1,system:masters' >tokens.csv
etcd_url=http://127.0.0.1:$(sql_port 1) api_port=$(sql_port 3)
etcd --data-dir etcd --listen-client-urls "$etcd_url" --advertise-client-urls "$etcd_url" \
  --listen-peer-urls "http://127.0.0.1:$(sql_port 2)" >etcd.log 2>&1 &
node_pid[etcd]=$!
kube-apiserver --etcd-servers "$etcd_url" --bind-address 127.0.0.1 --secure-port "$api_port" \
  --advertise-address 127.0.0.1 --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24 \
  --tls-cert-file certs/node.crt --tls-private-key-file certs/node.key --token-auth-file tokens.csv \
  --authorization-mode RBAC --service-account-issuer https://localhost --service-account-key-file accounts.key \
  --service-account-signing-key-file accounts.key >apiserver.log 2>&1 &
node_pid[apiserver]=$!
kube() { kubectl --server "https://localhost:$api_port" --certificate-authority certs/ca.crt --token admin-token "$@" 2>&1; }
works() { out=$(kube --warnings-as-errors "$@") || fail "kubectl $*: $out"; }
end=$((SECONDS + $(within 120)))
until [ "$(kube get --raw /readyz)" = ok ]; do
  [ $SECONDS -lt $end ] || fail "the API server does not start"
  sleep 1
done

works create namespace quorate
# The server warns of a pod that its strictest security profile would refuse.
works label namespace quorate pod-security.kubernetes.io/warn=restricted
works -n quorate create secret generic quorate --from-file=certs
works apply --validate=strict -f "$files/kubernetes.yaml"

works create -f - <<'YAML'
apiVersion: v1
kind: Node
metadata: {name: worker, labels: {topology.kubernetes.io/region: eu, topology.kubernetes.io/zone: eu-1}}
YAML
mkdir account && cp certs/ca.crt account
works -n quorate create token quorate
echo "$out" >account/token
expect "$(SERVICE_ACCOUNT_DIR=account KUBERNETES_SERVICE_HOST=localhost KUBERNETES_SERVICE_PORT=$api_port NODE_NAME=worker \
  "$files/kubernetes_locality" 2>&1)" 'locality = "region=eu,zone=eu-1"' "the init container's script"
expect "$(kube auth can-i get secrets -n quorate --as system:serviceaccount:quorate:quorate)" no "more rights than needed"
echo "manifests: passed"
