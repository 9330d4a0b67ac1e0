import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { toObjectBytes } from './secretOrConfigValue.ts'
import { postObject } from './secretAndConfigRequests.ts'

export type CreateObjectAction = ActionOf<'secret.create' | 'config.create'>

/** Throws AppError `object.name` if the name is taken, and `input.invalid` if `data` is empty or too large. */
export async function createSecretOrConfig(
  engine: Engine,
  action: CreateObjectAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const kind = action.kind === 'secret.create' ? 'secret' : 'config'
  const { name, labels, template } = action
  const driver = action.kind === 'secret.create' ? action.driver : undefined
  const bytes = driver === undefined ? toObjectBytes(kind, action.data) : Buffer.alloc(0)
  const id = await postObject(engine, kind, { name, labels, template, driver, bytes }, signal)
  return {
    target: { kind, id, name },
    follow: { kind: 'nothing', detail: `Created ${name}; no service uses it yet` },
    warnings: [],
    undo:
      kind === 'secret'
        ? { kind: 'secret.remove', secrets: [name] }
        : { kind: 'config.remove', configs: [name] },
    action: { ...action, data: { from: 'hidden' } },
  }
}
