// Corporate proxy support for webhook and registry requests.
import http from 'node:http'
import https from 'node:https'

type Env = Readonly<Record<string, string | undefined>>

const hasProxy = (env: Env): boolean =>
  ['http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'].some((name) => (env[name] ?? '') !== '')

/**
 * Makes `fetch` use HTTP_PROXY and HTTPS_PROXY, except for localhost and NO_PROXY hosts. Docker connections
 * and requests to deployed apps do not use the proxy.
 */
export function fetchThroughProxy(env: Env): void {
  if (!hasProxy(env)) return
  const direct = [env['no_proxy'] ?? env['NO_PROXY'] ?? '', 'localhost', '127.0.0.1', '[::1]', '::1']
  const agents = [http.globalAgent, https.globalAgent] as const
  const noProxy = direct.filter((each) => each !== '').join(',')
  http.setGlobalProxyFromEnv({ ...env, no_proxy: noProxy, NO_PROXY: noProxy })
  ;[http.globalAgent, https.globalAgent] = agents
}
