// Predicts an app's service spec after an action, so that the data guard can assess it before anything is built.
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Asked } from '../../core/actions/define.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { scaledTo } from '../storage/index.ts'
import { switched } from './appSpec.ts'
import { builtVersion, findService } from './beside.ts'
import { nextName, replacedBy } from './besideSpec.ts'
import { changeOf, type ChangeApp } from './changeApp.ts'

export type AppAction = ActionOf<'app.deploy' | 'app.switch' | 'app.beside' | 'app.settle' | 'app.settings'>

/** A canary counts as the app itself: it mounts the same volumes and receives its requests. */
export async function specAfter(
  action: AppAction,
  spec: RawSpec,
  { engine, tools, signal }: Asked,
): Promise<RawSpec> {
  const { app } = action
  const applySettings = async (settings: ChangeApp): Promise<RawSpec> =>
    (await changeOf(engine, settings, tools, async () => '…', signal)).apply(spec)
  if (action.kind === 'app.settings') return applySettings(action)
  if (action.kind === 'app.settle') {
    const next = action.keep === 'next' ? await findService(engine, nextName(app), signal) : null
    return next === null ? spec : replacedBy(spec, next.Spec, app)
  }
  if (action.kind !== 'app.deploy')
    return switched(spec, app, (await builtVersion(engine, app, action.image, signal)).version)
  const { volumes, replicas, commit } = action
  const mounted = volumes === undefined ? spec : await applySettings({ kind: 'app.settings', app, volumes })
  // The image does not exist yet. Once built, it can reach every node.
  const updated = switched(mounted, app, { image: 'not-built-yet', commit })
  return replicas === undefined ? updated : scaledTo(updated, replicas)
}
