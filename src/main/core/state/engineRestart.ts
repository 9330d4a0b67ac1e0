// What an engine says of its swarm while it stops or starts. It passes, so only what lasts is told.
import { AppError, type ErrorCode } from '../../../shared/errors.ts'

/**
 * An engine that stops calls itself out of its swarm for up to 15 s before the link breaks, and one that starts is no manager
 * at first. Milliseconds.
 */
export const restartMs = 16_000

const passing: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['swarm.none', 'swarm.notManager'])
export const mayPass = ({ code }: { readonly code: ErrorCode }): boolean => passing.has(code)

export const restarting = (name = 'the manager'): AppError =>
  new AppError('docker.notRunning', `The engine on ${name} is restarting.`, {
    hint: 'Wait a moment: it is asked again by itself.',
  })
