#!/bin/bash
# kubernetes_host.sh NAME NUMBER: process 1 of a host of PgLeaderKubernetes.pm, in its own namespaces.
# kubernetes_host.sh NAME: only imports the images into the disk of that host.
#
# The disk is /mnt/hosts/NAME, which becomes /var.  The host has the address 10.9.0.1NUMBER, and its pods have
# 10.20.NUMBER.0/24.  Its cgroups have no controllers, so they work whether the machine has those in version 1 or 2.
set -euo pipefail
name=$1
number=${2-}

# A kubelet sets these for the whole machine, unless it finds them as it wants them.
wanted_settings=(vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1
	kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000)

protect_machine()
{
	local path setting copy
	mount --bind "/mnt/hosts/$name" /var
	mount -t tmpfs none /run
	ln -sfn /run /var/run
	mount -t sysfs -o ro none /sys
	mount -t cgroup2 none /sys/fs/cgroup
	mount --bind /dev/null /dev/kmsg

	# The settings of the network belong to its namespace.
	for path in /proc/sys/*; do
		[ "$path" = /proc/sys/net ] || mount --bind -o ro "$path" "$path"
	done
	for setting in "${wanted_settings[@]}"; do
		copy=$(mktemp -p /run)
		echo "${setting#*=}" >"$copy"
		mount --bind -o ro "$copy" "/proc/sys/${setting%=*}"
	done
	mount -o remount,bind,ro /
	mount --make-rshared /
	export TMPDIR=/run
}

# The caller adds the interface.
join_network()
{
	local other
	until ip link set eth0 up 2>/dev/null; do
		sleep 0.1
	done
	ip link set lo up
	ip address add "10.9.0.1$number/24" dev eth0
	ip route add default via 10.9.0.1
	for other in {1..9}; do
		[ "$other" = "$number" ] || ip route add "10.20.$other.0/24" via "10.9.0.1$other"
	done
	echo 1 >/proc/sys/net/ipv4/ip_forward
}

# By default, containerd, the kubelet and kube-proxy would make the kernel prefer other processes of the machine when
# it lacks memory.
start_containerd()
{
	mkdir /run/networks
	cat >/run/networks/pods.conflist <<-END
		{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp",
		"ipam": {"type": "host-local", "subnet": "10.20.${number:-0}.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
	END
	cat >/run/containerd.toml <<-END
		version = 2
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "localhost/pause:latest"
		disable_cgroup = true
		disable_apparmor = true
		restrict_oom_score_adj = true
		[plugins."io.containerd.grpc.v1.cri".cni]
		bin_dir = "/mnt/containerd/usr/lib/cni"
		conf_dir = "/run/networks"
	END
	containerd --config=/run/containerd.toml &
	until ctr version >/dev/null 2>&1; do
		kill -0 $!
		sleep 0.2
	done
}

# The hosts of zone "a" look larger to the scheduler, and ask a DNS server that has no cache.
start_kubelet()
{
	local reserved=0 dns=10.9.0.2
	[[ $name == a* ]] || reserved=$(($(nproc --all) - 1)) dns=10.9.0.1
	cat >/run/kubelet.yaml <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		clusterDomain: cluster.local
		clusterDNS: [$dns]
		resolvConf: ""
		systemReserved: {cpu: "$reserved"}
		volumePluginDir: /var/lib/plugins
		protectKernelDefaults: true
		oomScoreAdj: $(</proc/self/oom_score_adj)
		maxOpenFiles: $(ulimit -Hn)
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		failSwapOn: false
		localStorageCapacityIsolation: false
		imageGCHighThresholdPercent: 100
		evictionHard: {}
		# A test should not have to wait five minutes for a container that it has killed several times.
		featureGates: {KubeletCrashLoopBackOffMax: true}
		crashLoopBackOff: {maxContainerRestartPeriod: 10s}
	END
	kube-proxy --kubeconfig=/mnt/.kube/config --conntrack-max-per-core=0 \
		--oom-score-adj="$(</proc/self/oom_score_adj)" &
	kubelet --kubeconfig=/mnt/.kube/config --config=/run/kubelet.yaml --node-ip="10.9.0.1$number" \
		--node-labels="topology.kubernetes.io/zone=${name:0:1}" &
}

protect_machine
hostname "$name"
if [ -z "$number" ]; then
	start_containerd
	ctr --namespace=k8s.io images import /mnt/work/pg_leader.tar
	ctr --namespace=k8s.io images import /mnt/work/pause.tar
	kill $!
	wait
else
	join_network
	start_containerd
	start_kubelet
	wait -n
fi
