// n8n encrypts all saved credentials with one key, so the template stores that key as a Swarm secret.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const n8n = defineTemplate({
  id: 'n8n',
  name: 'n8n',
  version: pinnedVersion('n8nio/n8n'),
  sentence: 'Workflow automation',
  category: 'Development',
  memory: '512 MiB',
  storage: '1 GiB',
  site: { service: 'n8n', port: 5678, domain: 'needed' },
  checkedAgainst: [{ repository: 'n8n-io/n8n', version: 'n8n 2.30.8' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and create the owner account. Logging in requires HTTPS.',
  },
  compose: `services:
  n8n:
    image: ${pinnedImage('n8nio/n8n')}
    environment:
      N8N_HOST: $SITE_HOST
      N8N_PROTOCOL: $SITE_PROTOCOL
      N8N_PROXY_HOPS: '1'
      WEBHOOK_URL: $SITE_URL/
      N8N_WEBHOOK_URL: $SITE_URL/
      N8N_ENCRYPTION_KEY_FILE: /run/secrets/encryption_key
    secrets: [encryption_key]
    volumes:
      - n8n:/home/node/.n8n
    healthcheck:
      test: ['CMD', 'node', '-e', "fetch('http://127.0.0.1:5678/healthz').then((r) => process.exit(r.ok ? 0 : 1))"]
      interval: 30s
      timeout: 10s
      retries: 5
      start_period: 10m

volumes:
  n8n: {}

secrets:
  encryption_key:
    file: ./encryption_key.txt
`,
})
