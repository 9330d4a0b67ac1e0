// Parses the output of `machineScript`. A missing, truncated or malformed value is treated as unknown and
// never causes an error.
import { X509Certificate } from 'node:crypto'
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { parseDockerDisks } from '#core/hosts/dockerDisks.ts'
import { parseRemoteAccess } from '#core/hosts/insecureAccessCheck.ts'
import { parseLxcMode } from '#core/hosts/lxcCheck.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { parseAddresses } from '#core/hosts/serverAddresses.ts'
import type { MachineReading } from './inspectionResult.ts'
import { parseSubnets } from './usedSubnets.ts'

export function parseInspectionOutput(output: string): MachineReading {
  const lines = new ScriptLines(output)
  const podman = /podman/i.test(lines.first('docker'))
  const running = lines.first('engine') === 'running' || lines.first('engine') === 'listening'
  const snap =
    lines.first('dockerdPath').startsWith('/snap/') || lines.first('dockerPath').startsWith('/snap/')
  const hasDockerCli = lines.has('dockerPath') && !podman
  // The Docker CLI alone does not prove that the daemon is installed. The exception is the snap package,
  // which includes the daemon but does not put it on the PATH.
  const installed = lines.has('dockerdPath') || (hasDockerCli && (running || snap))
  const member = parseNodeCertificate(lines.all('certificate'))
  const socket = oneOf(lines.first('socket'), ['usable', 'refused'] as const) ?? 'absent'
  const root = oneOf(lines.first('root'), ['root', 'sudo'] as const) ?? 'none'
  const groups = lines.first('groups').split(' ')
  const liveRestoreInFile = lines.first('liveRestore') === 'true'
  const { disk, imageDisk } = parseDockerDisks(lines.first('disk'), lines.first('imageDisk'))
  return {
    facts: {
      hostname: lines.first('hostname'),
      login: lines.first('login'),
      root,
      os: osOf(lines.all('os')),
      kernel: lines.first('kernel'),
      architecture: lines.first('architecture'),
      cpus: parseInteger(lines.first('cpus')),
      memoryBytes: kibToBytes(/(\d+) kB/.exec(lines.first('memory'))?.[1]),
      disk,
      docker: {
        installed,
        running,
        permitted:
          socket === 'usable' || (socket === 'absent' && (root !== 'none' || groups.includes('docker'))),
        version: versionOf(lines.first('dockerd')) ?? (podman ? null : versionOf(lines.first('docker'))),
        apiVersion: null,
        engineId: null,
        liveRestore: installed ? liveRestoreInFile : null,
        storageDriver: null,
      },
      // Even if Docker is not installed, a leftover node certificate means that the server would rejoin its
      // old swarm after the installation.
      swarm: { state: installed || member.nodeId !== null ? 'unknown' : 'inactive', ...member },
      clockOffsetMs: null,
      isClockSynchronized: lines.first('synchronized') === 'yes',
      addresses: parseAddresses(lines),
      subnets: parseSubnets(lines),
      modules: modulesOf(lines.all('module')),
      firewall: firewallOf(lines),
      ...(lines.has('portRules') ? { hasPortRules: true } : {}),
      tools: lines.all('tool'),
    },
    system: lines.first('system'),
    sudoError: lines.first('sudo'),
    remoteAccess: parseRemoteAccess(lines),
    aptError: lines.first('aptError'),
    aptFiles: lines.all('aptFile'),
    podman,
    isDaemonMissing: hasDockerCli && !installed,
    isDockerUnitDisabled: !snap && lines.first('dockerUnit') === 'disabled',
    snap,
    liveRestoreInFile,
    isMemoryCgroupOff: lines.first('memoryCgroup') === 'off',
    lxc: lxcOf(lines),
    imageDisk: imageDisk && { ...imageDisk, dir: lines.first('imageDir') },
  }
}

/** Parses /etc/os-release lines of the form `KEY=value` or `KEY="value"`. */
function osOf(lines: readonly string[]): MachineFacts['os'] {
  const values = new Map(
    lines.flatMap((line) => {
      const [, key = '', value = ''] = /^([A-Z_]+)=(.*)$/.exec(line.trim()) ?? []
      return key === '' ? [] : [[key, value.replace(/^(["'])(.*)\1$/, '$2')] as const]
    }),
  )
  return {
    id: values.get('ID') ?? '',
    version: values.get('VERSION_ID') ?? '',
    name: values.get('PRETTY_NAME') ?? values.get('NAME') ?? '',
    like: (values.get('ID_LIKE') ?? '').split(/\s+/).filter((each) => each !== ''),
  }
}

function modulesOf(lines: readonly string[]): MachineFacts['modules'] {
  const output = new Map(lines.map((line) => [line.split(' ')[0], line.split(' ')[1] ?? ''] as const))
  const get = (name: string): 'yes' | 'no' | 'unknown' =>
    oneOf(output.get(name) ?? '', ['yes', 'no'] as const) ?? 'unknown'
  return { overlay: get('overlay'), vxlan: get('vxlan'), ipvs: get('ipvs'), nfs: get('nfs') }
}

function lxcOf(lines: ScriptLines): MachineReading['lxc'] {
  const mode = parseLxcMode(lines)
  const isHostForwarding = lines.has('hostForwarding') ? lines.first('hostForwarding') !== '0' : null
  return mode && { mode, isIpvsLoaded: lines.has('ipvsLoaded'), isHostForwarding }
}

/** The nftables tables that iptables, firewalld or Docker manage. They do not count as a custom firewall. */
const managedTables = /^table (ip6? (filter|nat|mangle|raw|security)|inet firewalld|ip6? docker-bridges)\b/

function firewallOf(lines: ScriptLines): MachineFacts['firewall'] {
  const filters = lines.all('filter')
  if (filters.includes('ufw')) return 'ufw'
  if (filters.includes('firewalld')) return 'firewalld'
  if (!filters.includes('readable')) return 'unknown'
  let isCustomTable = false
  for (const line of lines.all('nftables')) {
    if (line.startsWith('table')) isCustomTable = !managedTables.test(line)
    else if (isCustomTable) return 'nft'
  }
  return lines.has('iptables') ? 'iptables' : 'none'
}

/**
 * Parses the subject of a node certificate: `O` is the swarm ID, `CN` is the node ID and `OU` is the role.
 */
function parseNodeCertificate(lines: readonly string[]): Omit<MachineFacts['swarm'], 'state'> {
  const none = { nodeId: null, clusterId: null, manager: false }
  if (lines.length === 0) return none
  try {
    const { subject } = new X509Certificate(lines.join('\n'))
    const get = (key: string): string | null => new RegExp(`^${key}=(.+)$`, 'm').exec(subject)?.[1] ?? null
    return { nodeId: get('CN'), clusterId: get('O'), manager: get('OU') === 'swarm-manager' }
  } catch {
    return none
  }
}

/** `Docker version 20.10.24+dfsg1, build 5d6db84` → `20.10.24` */
const versionOf = (text: string): string | null => /\bversion v?(\d+(?:\.\d+)+)/i.exec(text)?.[1] ?? null

const parseInteger = (text: string): number | null => (/^\d+$/.test(text) ? Number(text) : null)
const kibToBytes = (text: string | undefined): number | null =>
  text === undefined ? null : Math.max(0, Number(text)) * 1024
const oneOf = <T extends string>(text: string, allowed: readonly T[]): T | null =>
  allowed.find((word) => word === text) ?? null
