// Traefik as a reverse proxy with Let's Encrypt certificates. To be served by Traefik, a service joins the
// `traefik_public` network and sets routing labels.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { READ_TIMEOUT_ARGS, TASK_SWITCH_ARGS } from '#shared/network/proxyService.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const traefik = defineTemplate({
  id: 'traefik',
  name: 'Traefik with Let’s Encrypt',
  version: pinnedVersion('traefik'),
  sentence: 'Reverse proxy with HTTPS',
  category: 'Network',
  memory: '64 MiB',
  asks: [
    { name: 'ACME_EMAIL', label: 'Email for Let’s Encrypt' },
    {
      name: 'FIRST_SITE',
      label: 'Test site domain',
      description: 'A domain that points to the node, such as whoami.example.com.',
    },
  ],
  checkedAgainst: [{ repository: 'traefik/traefik-library-image', version: 'v3.7' }],
  firstVisit: {
    access: 'open',
    note: 'The test site is a public page that shows request headers and internal addresses. Remove the whoami service once HTTPS works. Traefik’s dashboard is off.',
  },
  compose: `services:
  traefik:
    image: ${pinnedImage('traefik')}
    command:
      - --providers.swarm.endpoint=unix:///var/run/docker.sock
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.network=traefik_public
      # Follow replaced tasks quickly, so that updates drop no requests.
      - ${TASK_SWITCH_ARGS.join('\n      - ')}
      - --entryPoints.web.address=:80
      - --entryPoints.web.http.redirections.entryPoint.to=websecure
      - --entryPoints.web.http.redirections.entryPoint.scheme=https
      - --entryPoints.websecure.address=:443
      # Traefik's default of 60s cuts off long uploads.
      - ${READ_TIMEOUT_ARGS.join('\n      - ')}
      - --certificatesResolvers.letsencrypt.acme.email=$ACME_EMAIL
      - --certificatesResolvers.letsencrypt.acme.storage=/certificates/acme.json
      - --certificatesResolvers.letsencrypt.acme.httpChallenge.entryPoint=web
      - --ping=true
    ports:
      # Host mode keeps the address of the visitor.
      - target: 80
        published: 80
        mode: host
      - target: 443
        published: 443
        mode: host
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - certificates:/certificates
    networks:
      - public
    healthcheck:
      test: ['CMD', 'traefik', 'healthcheck', '--ping']
      interval: 30s
      timeout: 5s
      retries: 3
    deploy:
      update_config:
        order: stop-first

  whoami:
    image: ${pinnedImage('traefik/whoami')}
    networks:
      - public
    deploy:
      labels:
        traefik.enable: 'true'
        traefik.http.routers.whoami.rule: Host(\`$FIRST_SITE\`)
        traefik.http.routers.whoami.entryPoints: websecure
        traefik.http.routers.whoami.tls.certResolver: letsencrypt
        traefik.http.services.whoami.loadBalancer.server.port: '80'

networks:
  public:
    # Without the stack's prefix, so that other stacks can name it as external.
    name: traefik_public
    driver: overlay
    attachable: true

volumes:
  certificates: {}
`,
})
