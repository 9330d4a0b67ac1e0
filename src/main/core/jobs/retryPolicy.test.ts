import { expect, it } from 'vitest'
import { AppError, type ErrorCode } from '#shared/errors.ts'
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
  ['tls.mismatch', ''],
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

it.each([
  ['network shop_default not found', false],
  ['rpc error: code = InvalidArgument desc = secret not found: key', false],
  ['rpc error: code = Unknown desc = raft: raft message is too large and can’t be sent', false],
  ['rpc error: code = Unknown desc = node lost leader status', true],
])('retries the server error “%s”: %s', (message, expected) => {
  expect(isTransientError(new AppError('engine.failed', `Service web: ${message}.`))).toBe(expected)
})
