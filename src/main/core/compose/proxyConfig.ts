// Reads where an nginx or Caddy configuration forwards requests to.
import type { DockerfileStages } from './dockerfileStages.ts'

const CONFIG_PATH =
  /\/Caddyfile$|^\/(?:etc|opt|usr\/local)\/(?:\S*\/)?(?:nginx|caddy)(?:\/(?:[^/]+\.(?:conf|template)|conf|conf\.d|http\.d|templates|sites-\w+|server_blocks)(?:\/.*)?)?\/?$/
const DIRECTIVE =
  /(?:^|[;{}])[ \t]*(\w+_pass|server|set \$\w+|reverse_proxy|php_fastcgi|to)[ \t]+([^;{}\n]+)/gm
const ADDRESS = /^["']?(?:(\w+):\/\/)?([\w.-]+)(?::(\d+))?(?![\w.:-])/

export const isProxyConfigPath = (path: string): boolean => CONFIG_PATH.test(path)

/** Returns the paths in the build context that become the image's proxy configuration. They may have wildcards. */
export const listProxyConfigSources = (stages: DockerfileStages | null): string[] =>
  (stages?.copies ?? []).flatMap(({ sources, destination }) =>
    isProxyConfigPath(destination ?? '') ? sources : [],
  )

/** @param env the proxy's variables, which both programs' images substitute in the configuration */
export function listUpstreams(config: string, env: ReadonlyMap<string, string | null>) {
  const text = config
    .replaceAll(/(^|\s)#.*/g, '')
    .replaceAll(
      /\$\{(\w+)\}|\{\$(\w+)(?::([^}\n]*))?\}/g,
      (_, nginx?: string, caddy?: string, fallback?: string) =>
        env.get(nginx ?? caddy ?? '') ?? fallback ?? '',
    )
  const groups = new Set([...text.matchAll(/\bupstream\s+([\w.-]+)/g)].map(([, name]) => name))
  const hasResolver = /\bresolver\s/.test(text)
  return [...text.matchAll(DIRECTIVE)].flatMap(([, directive = '', words = '']) =>
    words.split(/\s+/).flatMap((word) => {
      const [, scheme, host, port] = ADDRESS.exec(word) ?? []
      const isPass = directive.endsWith('_pass')
      if (host === undefined || (isPass && groups.has(host))) return []
      // Any other variable is not an address.
      if (directive.startsWith('set') && !scheme && !port) return []
      const isCached = (isPass || directive === 'server') && !hasResolver
      return { host, port: Number(port ?? (scheme === 'https' ? 443 : 80)), isCached }
    }),
  )
}
