// Sets up Traefik as the first step of a deploy. The deploy is planned before Traefik exists, so this module
// also predicts Traefik's configuration.
import type { ProxySettings } from '../../../../shared/model/apps/proxy.ts'
import { proxyArgs, proxyImage, proxyNetwork } from '../../../../shared/network/proxyService.ts'
import type { ActionTools } from '../../../core/actions/actionTools.ts'
import type { Step } from '../../../core/actions/steps.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { parseProxyConfig, type Proxy } from '../../../core/proxy/traefikLabels.ts'
import { setUpProxy } from './setUpProxy.ts'
import { parseTraefikArgs } from '../../../../shared/network/traefikOptions.ts'

export const getPlannedProxy = (settings: ProxySettings): Proxy | null => {
  const proxy = parseProxyConfig(parseTraefikArgs(proxyArgs(settings)), proxyImage)
  return proxy === null ? null : { ...proxy, network: proxyNetwork.name, plainEntryPoint: 'web' }
}

/** Throws the same validation errors as `setUpProxy`, before making any change. */
export async function proxySetupStep(
  engine: Engine,
  settings: ProxySettings,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Step> {
  const { follow } = await setUpProxy(engine, { kind: 'app.proxy', ...settings }, tools, signal)
  return {
    title: `Set up Traefik on ${settings.node}`,
    async *run(stepTools, stopSignal) {
      if (follow.kind !== 'steps') return { state: 'skipped', detail: 'Already running' }
      for await (const { detail, log, state } of follow.run(stepTools, stopSignal)) {
        if (state === 'stopped') return { state: 'stopped' }
        yield { detail, log }
      }
      return { state: 'done', detail: `Traefik is running on ${settings.node}` }
    },
  }
}
