import { expect, it } from 'vitest'
import { AppError, type ErrorCode } from '../../../shared/errors.ts'
import {
  isNodeUnreachable,
  isRebootError,
  isTransientError,
  isTransientLeaveError,
  shouldReconnect,
  isRoleChangePending,
} from './retryPolicy.ts'

const policies: Record<string, (error: AppError) => boolean> = {
  default: isTransientError,
  restart: isNodeUnreachable,
  reboot: isRebootError,
  leave: isTransientLeaveError,
  role: isRoleChangePending,
  reconnect: (error) => shouldReconnect(error, true),
  connect: (error) => shouldReconnect(error, false),
}

const listPolicies = (error: AppError): string =>
  Object.entries(policies)
    .flatMap(([name, isRetried]) => (isRetried(error) ? name : []))
    .join(' ')

it.each<[ErrorCode, string]>([
  ['link.lost', 'default restart reboot leave reconnect connect'],
  ['ssh.unreachable', 'default restart reboot leave reconnect connect'],
  ['docker.notFound', 'default restart reboot leave reconnect'],
  ['ssh.protocol', 'default restart reboot leave reconnect'],
  ['ssh.authFailed', ''],
  ['ssh.passphraseNeeded', ''],
  ['ssh.secretNeeded', ''],
  ['ssh.passwordExpired', ''],
  ['ssh.keyUnsupported', ''],
  ['ssh.hostKeyUnknown', ''],
  ['ssh.hostKeyChanged', ''],
  ['ssh.hostKeyRevoked', ''],
  ['tls.mismatch', 'default reboot leave'],
  ['engine.failed', 'default reboot leave role reconnect connect'],
  ['swarm.notManager', 'default reboot leave'],
  ['swarm.quorumAtRisk', 'leave role'],
  ['swarm.unlockKeyWrong', ''],
  ['nodeLink.none', 'restart reboot'],
  ['host.noShell', 'reboot'],
  ['cancelled', 'restart reboot leave'],
  ['engine.conflict', 'role'],
  ['host.commandFailed', ''],
])('retries %s under these policies: %s', (code, expected) => {
  expect(listPolicies(new AppError(code, 'x'))).toBe(expected)
})

it('does not treat a login as rejected if the server only disconnected', () => {
  const hungUp = new AppError('ssh.authFailed', 'x', { details: { undecided: true } })
  expect(listPolicies(hungUp)).toBe('default restart reboot leave reconnect')
})
