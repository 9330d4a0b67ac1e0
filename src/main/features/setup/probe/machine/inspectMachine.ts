// Collects a server's details over a single connection, and runs the checks that involve only that server.
import { TUNNEL_PORT } from '#shared/apps/localImages.ts'
import { AppError } from '#shared/errors.ts'
import type { MachineFinding } from '#shared/model/setup/setup.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import type { Host, Shell } from '#core/hosts/host.ts'
import { measureClockOffset } from '#core/hosts/clockOffset.ts'
import { containerdRootFunction } from '#core/hosts/dockerDisks.ts'
import { lxcCheckScript } from '#core/hosts/lxcCheck.ts'
import { refusesForwarding } from '#core/hosts/reverseForwarding.ts'
import { classifySudoError } from '#core/ssh/sudoOutput.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { remoteAccessScript } from '#core/hosts/insecureAccessCheck.ts'
import { allowListPath, findExposedSwarmPorts } from '../../../firewall/index.ts'
import { exposureFindings } from '../findings/exposure.ts'
import { diskFinding, kernelFinding, memoryFinding } from '../findings/capacity.ts'
import { clockFinding } from '../findings/clock.ts'
import { dockerFindings } from '../findings/docker.ts'
import { blocking, toRemedyTarget, type Inspection } from '../findings/finding.ts'
import { loginFailureFinding, loginFindings, rootFinding, systemFinding } from '../findings/login.ts'
import { addressFinding, hostnameFinding, mtuFinding } from '../findings/network.ts'
import { swarmFinding } from '../findings/swarmMembership.ts'
import type { InspectionResult } from '../probes.ts'
import { queryEngine, getSwarmError, withEngine } from './engineStatus.ts'
import { parseInspectionOutput } from './parseInspectionOutput.ts'
import type { MachineReading } from './inspectionResult.ts'
import { withDockerSubnets } from './usedSubnets.ts'
import { packageFindings } from '../findings/dockerPackages.ts'

/** Includes 30 s for slow login scripts, which delay the first command. */
const INSPECT_TIMEOUT_MS = 55_000

/** Returns failures as part of the result. Throws only if the signal aborts. */
export async function inspectMachine(
  options: { readonly machineId: string; readonly host: Host; readonly onStep: (step: string) => void },
  now: () => number,
  signal: AbortSignal,
): Promise<InspectionResult> {
  const { machineId, host, onStep } = options
  let deadline = signal
  try {
    onStep('Logging in')
    // The login has its own timeout, which allows for an SSH agent that waits for approval.
    const shell = await host.shell(signal)
    deadline = withTimeout(signal, INSPECT_TIMEOUT_MS)
    onStep('Checking the system, Docker and the clock')
    const [scriptReading, engine] = await Promise.all([
      readMachine(shell, deadline),
      queryEngine(host, deadline),
    ])
    const clockOffsetMs = await measureClockOffset(shell, now, deadline)
    const reading = withEngine({ ...scriptReading, facts: { ...scriptReading.facts, clockOffsetMs } }, engine)
    const ports =
      reading.facts.root === 'none'
        ? null
        : await findExposedSwarmPorts(host, DEFAULT_DATA_PATH_PORT, deadline)
    const inspection: Inspection = {
      machineId,
      address: host.address,
      reading,
      engine,
      openPorts: ports?.open,
      refusesForwarding: await refusesForwarding(host, TUNNEL_PORT, deadline),
    }
    const facts =
      engine.kind === 'fails' ? reading.facts : await withDockerSubnets(reading.facts, host, deadline)
    return { facts, findings: findingsOf(inspection) }
  } catch (error) {
    signal.throwIfAborted()
    if (deadline.aborted) return { facts: null, findings: [timeoutFinding(host)] }
    return { facts: null, findings: [loginFailureFinding(toAppError(error, `Checking ${host.address}`))] }
  }
}

/**
 * Runs the inspection script. If sudo requires a password and the user has provided it, the script runs a
 * second time as root. Errors from the shell are passed on.
 */
export async function readMachine(shell: Shell, signal: AbortSignal): Promise<MachineReading> {
  const { stdout } = await shell.run(machineScript, { signal })
  const userReading = parseInspectionOutput(stdout)
  if (userReading.facts.root !== 'none' || classifySudoError(userReading.sudoError) === null)
    return userReading
  try {
    // Run the script again for the facts that only root can read. Keep the user's identity and permissions
    // from the first run.
    const asRoot = await shell.run(machineScript, { signal, asRoot: true })
    const userLines = stdout.split('\n').filter((line) => /^(login|groups|sudo|socket) /.test(line))
    return parseInspectionOutput(['root sudo', ...userLines, asRoot.stdout].join('\n'))
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'host.rootNeeded') throw error
    const sudoOutput = error.details?.['said']
    return typeof sudoOutput === 'string' ? { ...userReading, sudoError: sudoOutput } : userReading
  }
}

export function findingsOf(inspection: Inspection): MachineFinding[] {
  const { reading, engine } = inspection
  const { facts } = reading
  const system = systemFinding(inspection)
  if (system.severity === 'blocking') return [...loginFindings(inspection), system]
  const target = toRemedyTarget(inspection)
  return [
    ...loginFindings(inspection),
    system,
    rootFinding(inspection),
    ...dockerFindings(inspection),
    ...packageFindings(inspection),
    swarmFinding(target, facts, { targetSwarmId: null }, getSwarmError(engine)),
    hostnameFinding(target, facts),
    clockFinding(target, facts),
    addressFinding(target, facts),
    mtuFinding(facts),
    diskFinding(inspection),
    memoryFinding(inspection),
    kernelFinding(inspection),
    ...exposureFindings(inspection),
  ]
}

const timeoutFinding = (host: Host): MachineFinding => {
  const error = new AppError(
    'timeout',
    `${host.address} did not respond within ${INSPECT_TIMEOUT_MS / 1000} s.`,
  )
  return blocking('ssh', error.message.replace(/\.$/, ''), error.hint, [], error)
}

// The inspection script is read-only and uses POSIX sh, so it runs in dash, BusyBox ash and bash.
// Each output line is a key followed by a value. See parseInspectionOutput.ts.

/** Programs that the script looks for. */
const programs = [
  'bash python3 perl nc ncat socat busybox tar zstd ss ip iptables nft ufw firewall-cmd systemctl hostnamectl timedatectl',
  'curl wget sudo docker dockerd apt-get dnf yum zypper apk pacman',
].join(' ')

export const machineScript = String.raw`
LC_ALL=C; export LC_ALL
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin:/snap/bin; export PATH
exec 2>/dev/null
has() { command -v "$1" >/dev/null; }
report() { printf '%s %s\n' "$1" "$2"; }
each() { while IFS= read -r line || [ -n "$line" ]; do printf '%s %s\n' "$1" "$line"; done; }

report system "$(uname -s)"
report kernel "$(uname -r)"
report architecture "$(uname -m)"
report hostname "$(hostname || uname -n)"
report login "$(id -un)"
report groups "$(id -Gn)"

# Check for root access, either direct or through passwordless sudo.
R=
if [ "$(id -u)" = 0 ]; then report root root
elif has sudo; then
  if refusal=$(sudo -n true 2>&1); then report root sudo; R='sudo -n'
  else report root none; printf '%s\n' "$refusal" | tail -n 1 | each sudo; fi
else report root none; report sudo 'sudo is not installed'; fi

for f in /etc/os-release /usr/lib/os-release; do
  if [ -r $f ]; then each os <$f; break; fi
done
# Report the init system that is running, not just installed.
if [ -d /run/systemd/system ]; then report tool systemd
elif has rc-service && has rc-update; then report tool openrc; fi
for t in PROGRAMS; do if has $t; then report tool $t; fi; done
if [ -x /usr/libexec/platform-python ]; then report tool platform-python; fi

report cpus "$(getconf _NPROCESSORS_ONLN || nproc || grep -c '^processor' /proc/cpuinfo)"
grep '^MemTotal:' /proc/meminfo | each memory
if [ -r /sys/fs/cgroup/cgroup.controllers ]; then grep -qw memory /sys/fs/cgroup/cgroup.controllers || report memoryCgroup off
elif grep -q '^memory.*[[:space:]]0$' /proc/cgroups; then report memoryCgroup off; fi
timeout 5 timedatectl show -p NTPSynchronized --value | each synchronized

# Docker binaries, daemon process, socket and settings.
if has dockerd; then dockerd --version | head -n 1 | each dockerd; report dockerdPath "$(command -v dockerd)"; fi
if has docker; then docker --version 2>&1 | grep -i version | head -n 1 | each docker; report dockerPath "$(command -v docker)"; fi
if [ -d /run/systemd/system ]; then systemctl is-enabled docker.service | each dockerUnit; fi
pid=
for f in /var/run/docker.pid /run/docker.pid; do
  if [ -r $f ] && [ -d "/proc/$(cat $f)" ]; then pid=$(cat $f); break; fi
done
if [ -z "$pid" ]; then pid=$(pidof dockerd | cut -d' ' -f1); fi
if [ -n "$pid" ]; then report engine running
elif grep -q ' /\(var/\)\{0,1\}run/docker\.sock$' /proc/net/unix; then report engine listening
else report engine stopped; fi
if [ -S /var/run/docker.sock ]; then
  if [ -r /var/run/docker.sock ] && [ -w /var/run/docker.sock ]; then report socket usable; else report socket refused; fi
else report socket absent; fi
settings=/etc/docker/daemon.json
root=
if [ -r $settings ]; then
  tr '\n' ' ' <$settings | grep -o '"live-restore"[[:space:]]*:[[:space:]]*[a-z]*' | sed 's/.*[^a-z]//' | tail -n 1 | each liveRestore
  root=$(sed -n 's/.*"data-root"[[:space:]]*:[[:space:]]*"\([^"]*\)".*/\1/p' $settings | tail -n 1)
fi
if [ -n "$pid" ] && [ -r "/proc/$pid/cmdline" ]; then
  words=$(tr '\0' '\n' <"/proc/$pid/cmdline")
  flag=$(printf '%s\n' "$words" | sed -n 's/^--data-root=//p' | tail -n 1)
  if [ -n "$flag" ]; then root=$flag; fi
fi
if [ -z "$root" ]; then root=/var/lib/docker; fi
# The node certificate identifies the swarm and the node, even if Docker is stopped. The key is never read.
$R cat "$root/swarm/certificates/swarm-node.crt" | each certificate

# Installing Docker needs valid apt sources. The indextargets command parses them without using the network.
if has apt-get && ! has dockerd; then
  errors=$($R apt-get indextargets --no-release-info 2>&1 >/dev/null | sed -n 's/^E: //p')
  case $errors in *'list of sources could not be read'*)
    error=$(printf '%s\n' "$errors" | head -n 1)
    report aptError "$error"
    url=$(printf '%s\n' "$error" | sed -n 's|.* regarding source [a-z+]*:/*\([^ ]*[^ /]\).*|\1|p')
    for f in /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
      case "$error " in
        *" $f "*) report aptFile "$f";;
        *) if [ -n "$url" ] && grep -v '^[[:space:]]*#' "$f" | grep -qF -e "$url"; then report aptFile "$f"; fi;;
      esac
    done;;
  esac
fi

# Free space on the file system of a directory, or of its nearest existing parent.
space() {
  dir=$1
  while [ ! -d "$dir" ] && [ "$dir" != / ]; do dir=$(dirname "$dir"); done
  # A closed parent may hide another file system.
  if [ "$dir" = "$1" ] || [ -x "$dir" ]; then df -Pk "$dir" | tail -n 1; fi
}
space "$root" | each disk
${containerdRootFunction}
images=$(containerd_root)
if [ -z "$images$pid" ]; then images=/var/lib/containerd; fi
if [ -n "$images" ]; then report imageDir "$images"; space "$images" | each imageDisk; fi

# Addresses, default routes and MTUs.
ip -o addr show | each addr
ip -4 route show | head -n 200 | each subnetRoute
# With systemd-resolved, only the second file names the real servers.
grep -hs '^nameserver' /etc/resolv.conf /run/systemd/resolve/resolv.conf | each dns
grep -i '^[^[:space:]]*[[:space:]]*00000000[[:space:]]' /proc/net/route | each route
grep '^00000000000000000000000000000000 00 ' /proc/net/ipv6_route | grep -v ' lo$' | each route6
for d in /sys/class/net/*; do
  if [ -r "$d/mtu" ]; then report mtu "$(basename "$d") $(cat "$d/mtu")"; fi
done

# Kernel modules: loaded, loadable or built in. Falls back to the kernel configuration.
release=$(uname -r)
mods=
for d in /lib/modules/$release /usr/lib/modules/$release; do if [ -r "$d/modules.dep" ]; then mods=$d; break; fi; done
conf() { { gzip -dc /proc/config.gz || cat "/boot/config-$release"; } | grep "^CONFIG_$1=\|^# CONFIG_$1 is not set"; }
module() {
  if [ -d "/sys/module/$1" ] || grep -qw "$1" /proc/filesystems; then echo yes
  elif [ -n "$mods" ]; then
    if grep -qs "/$1\.ko" "$mods/modules.dep" "$mods/modules.builtin"; then echo yes; else echo no; fi
  else
    case $(conf "$2") in
      *=y) echo yes;;
      *not\ set) echo no;;
      *) if [ -e /proc/modules ]; then echo unknown
         elif grep -q " $3\$" /proc/kallsyms; then echo yes; else echo no; fi;;
    esac
  fi
}
report module "overlay $(module overlay OVERLAY_FS ovl_fill_super)"
report module "vxlan $(module vxlan VXLAN vxlan_init_net)"
report module "ipvs $(module ip_vs IP_VS ip_vs_conn_put)"
report module "nfs $(module nfs NFS_FS nfs_fs_type)"

# In an LXC container, Docker cannot load modules, and its network namespaces copy the host's IP forwarding.
${lxcCheckScript}
if [ -n "$lxc" ]; then
  if [ -e /proc/net/ip_vs ]; then report ipvsLoaded yes; fi
  { $R unshare -n cat /proc/sys/net/ipv4/ip_forward || unshare -Un cat /proc/sys/net/ipv4/ip_forward; } | each hostForwarding
fi

# Active firewalls. Reading their rules requires root.
if grep -q '^ENABLED=yes' /etc/ufw/ufw.conf; then report filter ufw; fi
if has firewall-cmd; then
  if systemctl is-active --quiet firewalld || [ "$($R firewall-cmd --state)" = running ]; then report filter firewalld; fi
fi
if [ "$(id -u)" = 0 ] || [ -n "$R" ]; then
  report filter readable
  if has iptables-save; then $R iptables-save | grep '^:INPUT DROP\|^-A INPUT ' | head -n 20 | each iptables; fi
  if has nft; then $R nft list chains | grep '^table\|hook input' | each nftables; fi
fi
if [ -e ${allowListPath} ]; then report portRules yes; fi
${remoteAccessScript}
report end .
`
  .trimStart()
  .replace('PROGRAMS', programs)
