// Sets up Traefik as the first step of a deploy. The deploy is planned before Traefik exists, so this module
// also predicts Traefik's configuration.
import type { ProxySettings } from '#shared/model/apps/proxy.ts'
import { proxyArgs, proxyImage, proxyNetwork } from '#shared/network/proxyService.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseProxyConfig, type Proxy } from '#core/proxy/traefikLabels.ts'
import { proxyNetworkStep, setUpProxy } from './setUpProxy.ts'
import { parseTraefikArgs } from '#shared/network/traefikOptions.ts'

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
  leaving: readonly string[] = [],
): Promise<Step> {
  const { follow } = await setUpProxy(engine, { kind: 'app.proxy', ...settings }, tools, signal, leaving)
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

export interface ProxySetup {
  readonly settings: ProxySettings
  /** The stack's services that must give up port 80 or 443 first. */
  readonly after: readonly string[]
}

/** Returns the steps before and after a stack's services. If its ports are free, Traefik starts before any port closes. */
export function toProxySteps(
  setup: ProxySetup | undefined,
  tools: ActionTools,
): [first: Step[], last: Step[]] {
  if (setup === undefined) return [[], []]
  const { settings, after } = setup
  const step: Step = {
    title: `Set up Traefik on ${settings.node}`,
    gates: after.map((id) => ({ id, label: id })),
    abortsAllOnError: true,
    async *run(stepTools, signal) {
      const checked = await proxySetupStep(await stepTools.engine(signal), settings, tools, signal, after)
      return yield* checked.run(stepTools, signal)
    },
  }
  return after.length === 0
    ? [[step], []]
    : [[{ ...proxyNetworkStep(tools), abortsAllOnError: true }], [step]]
}
