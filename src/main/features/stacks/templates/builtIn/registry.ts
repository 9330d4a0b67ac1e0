// A private, password-protected image registry. It needs a domain because Docker requires HTTPS.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const registry = defineTemplate({
  id: 'registry',
  name: 'Registry',
  version: pinnedVersion('registry'),
  sentence: 'Private image registry',
  category: 'Development',
  memory: '64 MiB',
  storage: '20 GiB or more',
  site: { service: 'registry', port: 5000, domain: 'needed' },
  asks: [
    { name: 'user', label: 'User name', value: 'admin' },
    { name: 'password', label: 'Password', of: 'password' },
  ],
  generated: { htpasswd: 'htpasswd:user:password' },
  checkedAgainst: [{ repository: 'distribution/distribution', version: 'v3.1.1' }],
  firstVisit: {
    access: 'login',
    note: 'Run docker login with the user name and password that were set when the stack was created. The registry has no web interface, and Docker requires HTTPS to connect to it.',
  },
  compose: `services:
  registry:
    image: ${pinnedImage('registry')}
    environment:
      REGISTRY_STORAGE_DELETE_ENABLED: 'true'
      # Otherwise the registry keeps trying to send traces to localhost.
      OTEL_TRACES_EXPORTER: none
    secrets: [htpasswd]
    volumes:
      - images:/var/lib/registry
    configs:
      - source: registry_config
        target: /etc/distribution/config.yml
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:5000/']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 30s

configs:
  registry_config:
    file: ./registry.yml

secrets:
  htpasswd:
    file: ./htpasswd

volumes:
  images: {}
`,
  files: {
    'registry.yml': `version: 0.1
log:
  level: info
storage:
  filesystem:
    rootdirectory: /var/lib/registry
  cache:
    blobdescriptor: inmemory
auth:
  htpasswd:
    realm: registry
    path: /run/secrets/htpasswd
http:
  addr: :5000
  headers:
    X-Content-Type-Options: [nosniff]
`,
  },
})
