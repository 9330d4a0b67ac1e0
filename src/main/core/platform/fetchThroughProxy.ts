// Behind a company's proxy: webhooks and registries are reached through the one that the environment names.
import http from 'node:http'
import https from 'node:https'

type Env = Readonly<Record<string, string | undefined>>

const namesProxy = (env: Env): boolean =>
  ['http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'].some((name) => (env[name] ?? '') !== '')

/**
 * Sends `fetch` through the proxy of HTTP_PROXY and HTTPS_PROXY, but for this machine and what NO_PROXY names. Links to engines
 * and questions to an app's own address go straight there as before.
 * @returns what the user must do where this Node cannot; null where nothing is to be done
 */
export function fetchThroughProxy(env: Env): string | null {
  if (!namesProxy(env)) return null
  // Node 24.14 is the first that has it.
  if (!('setGlobalProxyFromEnv' in http))
    return env['NODE_USE_ENV_PROXY'] === '1'
      ? null
      : 'To reach webhooks and registries through your proxy, set NODE_USE_ENV_PROXY=1 too. This needs Node.js 22.21 or newer.'
  const direct = [env['no_proxy'] ?? env['NO_PROXY'] ?? '', 'localhost', '127.0.0.1', '[::1]', '::1']
  const agents = [http.globalAgent, https.globalAgent] as const
  const noProxy = direct.filter((each) => each !== '').join(',')
  http.setGlobalProxyFromEnv({ ...env, no_proxy: noProxy, NO_PROXY: noProxy })
  ;[http.globalAgent, https.globalAgent] = agents
  return null
}
