// Corporate proxy support for webhook and registry requests.
import http from 'node:http'
import https from 'node:https'

type Env = Readonly<Record<string, string | undefined>>

const hasProxy = (env: Env): boolean =>
  ['http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'].some((name) => (env[name] ?? '') !== '')

/**
 * Makes `fetch` use HTTP_PROXY and HTTPS_PROXY, except for localhost and NO_PROXY hosts. Docker connections
 * and requests to deployed apps do not use the proxy.
 * @returns instructions for the user if this Node version needs manual setup, otherwise null
 */
export function fetchThroughProxy(env: Env): string | null {
  if (!hasProxy(env)) return null
  // `http.setGlobalProxyFromEnv` was added in Node 24.14. Older versions need an environment variable.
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
