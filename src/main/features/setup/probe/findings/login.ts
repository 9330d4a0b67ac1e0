// Findings about the SSH login, host key, operating system and root access.
import { AppError, type ErrorCode } from '../../../../../shared/errors.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { sudoAsks } from '../../../../core/hosts/sudoPassword.ts'
import { blocking, byHand, fine, patientOf, warning, type Seen } from './finding.ts'

const hostKeyCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.hostKeyUnknown',
  'ssh.hostKeyChanged',
  'ssh.hostKeyRevoked',
])

export function loginFailed(error: AppError): Finding {
  switch (error.code) {
    case 'ssh.hostKeyUnknown':
      return blocking(
        'hostKey',
        'The host key is not known yet',
        'Verify it to make sure that you are connecting to the right server.',
        [],
        error,
      )
    case 'ssh.hostKeyChanged':
      return blocking(
        'hostKey',
        'The host key has changed',
        'Someone may be impersonating this server.',
        [],
        error,
      )
    default:
      return hostKeyCodes.has(error.code)
        ? blocking('hostKey', 'The host key is revoked', 'This key must no longer be trusted.', [], error)
        : blocking('ssh', plain(error.message), error.hint, [], error)
  }
}

export function loginFindings(seen: Seen): Finding[] {
  const { facts } = seen.reading
  // Only SSH connections have a host key.
  const key = seen.address.includes('@') ? [fine('hostKey', 'The host key is known')] : []
  return [fine('ssh', `Logged in as ${facts.login}`), ...key]
}

/** The `uname -m` values that Docker Engine supports. */
const architectures = /^(x86_64|amd64|aarch64|arm64|armv[67]l?|s390x|ppc64le|riscv64|loongarch64|i[3-6]86)$/

export const systemText = ({
  os,
  architecture,
  kernel,
}: Pick<MachineFacts, 'os' | 'architecture' | 'kernel'>): string =>
  `${os.name === '' ? 'Linux' : os.name}, ${architecture}, kernel ${kernel}`

export function systemFinding(seen: Seen): Finding {
  const { facts, system } = seen.reading
  if (system !== 'Linux') {
    return blocking(
      'system',
      `The server runs ${system === '' ? 'an unknown system' : system}`,
      'Swarmdeck can set up only Linux servers.',
    )
  }
  if (!architectures.test(facts.architecture))
    return blocking(
      'system',
      `The architecture is ${facts.architecture}`,
      'Docker Engine is not available for this architecture.',
    )
  return fine('system', systemText(facts))
}

export function rootFinding(seen: Seen): Finding {
  const { facts, sudoSays } = seen.reading
  if (facts.root === 'root') return fine('root', 'The user has root access')
  const asks = sudoAsks(sudoSays)
  if (facts.root === 'sudo')
    return fine('root', `${facts.login} can use sudo ${asks === null ? 'without a' : 'with a'} password`)
  const isMissing = /not installed/.test(sudoSays)
  const why = isMissing ? 'sudo is not installed' : asks === null ? 'sudo denied access' : askingWords[asks]
  const text = `${facts.login} cannot become root: ${why}`
  const reason =
    'Without root access, Swarmdeck can detect problems but cannot fix them or read firewall rules.'
  const found = warning('root', text, reason, [
    byHand(patientOf(seen), {
      id: 'root.sudo',
      label: `Let ${facts.login} use sudo${asks === null ? '' : ' without a password'}`,
      commands: [
        `echo '${facts.login} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/swarmdeck`,
        'chmod 440 /etc/sudoers.d/swarmdeck',
      ],
      note: `Run this as root on the server${isMissing ? ' after installing sudo' : ''}. To undo it, run: rm /etc/sudoers.d/swarmdeck.`,
    }),
  ])
  if (asks === null) return found
  // This error makes the page prompt for the sudo password.
  const error = new AppError('host.rootNeeded', `${text}.`, { hint: reason, details: { sudo: asks } })
  return { ...found, error: error.toData() }
}

const askingWords = {
  missing: 'sudo requires a password',
  refused: 'sudo rejected the password',
} as const

const plain = (message: string): string => message.replace(/\.$/, '')
