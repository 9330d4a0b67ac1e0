// Builds the commands that export a folder over NFS from a Debian or Ubuntu server to the swarm's nodes.
import { getNodeAddress, type SwarmNode } from '../model/swarm/node.ts'
import { isAddress, isInRange, isNonPublicAddress } from '../network/addresses.ts'

export const DEFAULT_EXPORT_PATH = '/srv/swarm'

/** Images that change the owner of their data, such as most databases, need no_root_squash. */
const EXPORT_OPTIONS = 'rw,sync,no_subtree_check,no_root_squash'
/** These characters need no quoting in a shell, in exports(5) or in a file name. */
const PLAIN_PATH = /^(?:\/\w[\w.-]*)+$/
const MAX_PATH_LENGTH = 200
const SYSTEM_FOLDERS = [
  /^\/(?:bin|boot|dev|etc|lib(?:x?32|64)?|proc|root|run|sbin|snap|sys|tmp|usr)(?:\/|$)/,
  /^\/var\/(?:backups|cache|lib|lock|log|mail|run|spool|tmp)(?:\/|$)/,
  /^\/(?:opt|var|home(?:\/[^/]+)?)?$/,
]

interface ExportCommands {
  /** Empty if there is a `problem`. Running the commands again replaces the export's list of nodes. */
  readonly commands: readonly string[]
  readonly problem: string | null
  readonly hasPublicAddress: boolean
}

export function buildExportCommands(
  path: string,
  nodes: ReadonlyArray<Pick<SwarmNode, 'address' | 'manager'>>,
): ExportCommands {
  const folder = (path.trim() || DEFAULT_EXPORT_PATH).replaceAll(/\/+/g, '/').replace(/(?<=.)\/$/, '')
  const addresses = [...new Set(nodes.map(getNodeAddress))].filter(
    (address) => /^[\da-f.:]+$/i.test(address) && isAddress(address) && !isInRange(address, 'unspecified'),
  )
  const problem = findProblem(folder, addresses)
  if (problem !== null) return { commands: [], problem, hasPublicAddress: false }
  const clients = addresses.join(' ')
  const file = `/etc/exports.d/swarmdeck-${folder.slice(1).replaceAll('/', '+')}.exports`
  return {
    commands: [
      'sudo apt-get update',
      // The package starts the server, and enables it at boot.
      'sudo apt-get install -y nfs-kernel-server',
      `sudo mkdir -p ${folder} /etc/exports.d`,
      `echo '${folder} -${EXPORT_OPTIONS} ${clients}' | sudo tee ${file}`,
      'sudo exportfs -ra',
      // On Debian, /usr/sbin is not in an ordinary user's PATH.
      `if [ -x /usr/sbin/ufw ]; then for ip in ${clients}; do sudo ufw allow from $ip to any port 2049 proto tcp; done; fi`,
    ],
    problem,
    hasPublicAddress: !addresses.every(isNonPublicAddress),
  }
}

function findProblem(folder: string, addresses: readonly string[]): string | null {
  if (SYSTEM_FOLDERS.some((pattern) => pattern.test(folder)))
    return `${folder} is a system or home folder. Export a separate folder, such as ${DEFAULT_EXPORT_PATH}.`
  if (!PLAIN_PATH.test(folder) || folder.length > MAX_PATH_LENGTH)
    return `Enter a path without spaces or special characters, such as ${DEFAULT_EXPORT_PATH}.`
  // An export without clients is open to every host.
  return addresses.length === 0 ? 'The nodes’ addresses are not known yet.' : null
}
