import { expect, it } from 'vitest'
import { readDockerfileStages } from './dockerfileStages.ts'
import { listProxyConfigSources, listUpstreams } from './proxyConfig.ts'

const env = new Map([['APP', 'web']])
const read = (config: string) =>
  listUpstreams(config, env)
    .filter(({ host }) => ['web', 'api'].includes(host))
    .map(({ host, port, isCached }) => `${host}:${port}${isCached ? ' cached' : ''}`)

it.each([
  ['location / { proxy_pass http://web:8000/; }', ['web:8000 cached']],
  ['proxy_pass https://web$request_uri;\r\nfastcgi_pass\tapi:9000;', ['web:443 cached', 'api:9000 cached']],
  ['upstream api {\n  server web:8000 fail_timeout=0;\n}\nproxy_pass http://api;', ['web:8000 cached']],
  ['uwsgi_pass ${APP}:3031;', ['web:3031 cached']],
  ['resolver 127.0.0.11 valid=1s;\nset $app http://web:3000;\nproxy_pass $app;', ['web:3000']],
  ['resolver 127.0.0.11;\nupstream app { server web:80 resolve; }', ['web:80']],
  [':80 {\n  reverse_proxy /api/* api:3000\n  php_fastcgi {$APP}:9000\n}', ['api:3000', 'web:9000']],
  ['reverse_proxy {\n  to {$OTHER:web}:8000 api:8000\n}', ['web:8000', 'api:8000']],
  ['# proxy_pass http://web:8000;\nserver_name web;\nset $kind api;', []],
  ['return 200 "Welcome to web";\nOur server web is fast.', []],
  ['proxy_pass http://web.example.com;\nproxy_pass http://tasks.web:80;', []],
])('finds the upstreams of %j', (config, upstreams) => expect(read(config)).toEqual(upstreams))

it('lists only the copies that configure the proxy', () => {
  const copies = [
    'nginx.conf /etc/nginx/',
    'conf/*.conf /etc/nginx/conf.d/',
    'Caddyfile /etc/caddy/Caddyfile',
    'certs /etc/nginx/certs',
    'dist /usr/share/nginx/html',
  ]
  const stages = readDockerfileStages(['FROM nginx', ...copies].join('\nCOPY '))
  expect(listProxyConfigSources(stages)).toEqual(['nginx.conf', 'conf/*.conf', 'Caddyfile'])
})
