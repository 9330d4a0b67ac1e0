// The built-in registry's stack. The `store` service runs the registry on one node, and the `relay` service
// forwards requests to it from every node.
import { randomBytes } from 'node:crypto'
import { hash } from 'bcryptjs'
import { pinnedImage } from '#shared/imageTags.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { REGISTRY_PORT } from '#shared/apps/swarmRegistry.ts'

export const storeImage = pinnedImage('registry')
export const relayImage = pinnedImage('nginx')
export const registryUser = 'swarm'
/** Mounted in both the `store` and `relay` services. */
export const passwordFile = '/run/secrets/password'
/**
 * The default config path in Registry v2. Swarmdeck uses this path for later versions too, so that the same
 * cleanup script works for every version.
 */
export const storeConfigPath = '/etc/docker/registry/config.yml'
export const storeFolder = '/var/lib/registry'

const compose = (node: string): string => `services:
  store:
    image: ${storeImage}
    # Swarmdeck pauses the registry while it deletes unused layers. PID 1 cannot be paused, so run an init process.
    init: true
    entrypoint: ['registry', 'serve', '${storeConfigPath}']
    environment:
      # Otherwise the registry keeps trying to send traces to localhost.
      OTEL_TRACES_EXPORTER: none
    configs:
      - source: store
        target: ${storeConfigPath}
    secrets: [htpasswd, password]
    volumes:
      - images:${storeFolder}
    deploy:
      endpoint_mode: dnsrr
      labels:
        # No backup is needed, because each image can be rebuilt from its commit.
        swarmdeck.backup: 'false'
      placement:
        constraints: [${JSON.stringify(`node.hostname == ${node}`.replaceAll('$', '$$$$'))}]

  relay:
    image: ${relayImage}
    entrypoint: ['sh', '/relay.sh']
    configs:
      - source: relay
        target: /relay.sh
    # Swarmdeck reads the registry password from a container that mounts this secret.
    secrets: [password]
    ports:
      - target: 5000
        published: ${REGISTRY_PORT}
        mode: host
    deploy:
      mode: global
      endpoint_mode: dnsrr
      placement:
        constraints: [node.platform.os == linux]

configs:
  store:
    file: ./store.yml
  relay:
    file: ./relay.sh

secrets:
  htpasswd:
    file: ./htpasswd
  password:
    file: ./password.txt

volumes:
  images: {}
`

// The registry runs without a cache, because a cache would report deleted layers as still present.
const storeConfigYaml = `version: 0.1
log:
  level: warn
  accesslog:
    disabled: true
storage:
  filesystem:
    rootdirectory: ${storeFolder}
auth:
  htpasswd:
    realm: swarm
    path: /run/secrets/htpasswd
http:
  addr: :5000
  relativeurls: true
`

const relayScript = `# Swarm publishes a port on all addresses of a node. Requests to 127.0.0.1 arrive from the container's gateway: others are refused.
# IPv6 requests also arrive from the gateway, through Docker's proxy, so only the login protects against those.
set -e
gateway=$(ip route | awk '$1 == "default" { print $3; exit }')
cat >/tmp/nginx.conf <<END
daemon off;
error_log stderr warn;
events {}
http {
  access_log off;
  server_tokens off;
  resolver 127.0.0.11 valid=2s ipv6=off;
  server {
    listen 5000;
    allow $gateway;
    deny all;
    client_max_body_size 0;
    location / {
      set \\$store store;
      proxy_pass http://\\$store:5000;
      proxy_http_version 1.1;
      proxy_buffering off;
      proxy_request_buffering off;
      proxy_connect_timeout 5s;
      proxy_read_timeout 15m;
      proxy_send_timeout 15m;
    }
  }
}
END
exec nginx -c /tmp/nginx.conf
`

/**
 * Generates a new password on every call.
 * @param node hostname of the node that stores the images
 */
export async function registryFiles(node: string): Promise<StackSource> {
  const { password, htpasswd } = await createRegistryCredentials()
  const texts = {
    'docker-compose.yml': compose(node),
    'store.yml': storeConfigYaml,
    'relay.sh': relayScript,
    htpasswd,
    'password.txt': password,
  }
  return {
    files: Object.entries(texts).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
    compose: ['docker-compose.yml'],
    env: {},
    profiles: [],
  }
}

export async function createRegistryCredentials(): Promise<{ password: string; htpasswd: string }> {
  const password = randomBytes(24).toString('hex')
  // Use a low bcrypt cost, because the hash is verified on every request. That is safe for a random 192-bit password.
  const htpasswd = `${registryUser}:${await hash(password, 4)}\n`
  return { password, htpasswd }
}
