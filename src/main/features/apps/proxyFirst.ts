// Traefik as the first step of an app that needs it: what the app may count on before it runs, and setting it up.
import type { ProxySettings } from '../../../shared/model/proxy.ts'
import { proxyArgs, proxyImage, proxyNetwork } from '../../../shared/apps/proxyService.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Step } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { proxyOf, type Proxy } from '../../core/proxy/proxy.ts'
import { setUpProxy } from './setUpProxy.ts'
import { optionsOfArgs } from '../../core/proxy/traefikOptions.ts'

export const comingProxy = (settings: ProxySettings): Proxy | null => {
  const proxy = proxyOf(optionsOfArgs(proxyArgs(settings)), proxyImage)
  return proxy === null ? null : { ...proxy, network: proxyNetwork.name, plainEntryPoint: 'web' }
}

/** Errors: as `setUpProxy`, before anything is done. */
export async function proxyStep(
  engine: Engine,
  settings: ProxySettings,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Step> {
  const { follow } = await setUpProxy(engine, { kind: 'app.proxy', ...settings }, tools, signal)
  return {
    title: `Set up Traefik on ${settings.node}`,
    async *take(around, ending) {
      if (follow.kind !== 'steps') return { state: 'skipped', detail: 'It runs already' }
      for await (const { detail, log, state } of follow.run(around, ending)) {
        if (state === 'stopped') return { state: 'stopped' }
        yield { detail, log }
      }
      return { state: 'done', detail: `Traefik is running on ${settings.node}` }
    },
  }
}
