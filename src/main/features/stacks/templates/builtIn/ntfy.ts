import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

const isOpen = (env: Readonly<Record<string, string>>): boolean =>
  !env['NTFY_AUTH_FILE'] || !/^(?:deny|none)/i.test(env['NTFY_AUTH_DEFAULT_ACCESS'] ?? '')

export const ntfy = defineTemplate({
  id: 'ntfy',
  name: 'ntfy',
  version: pinnedVersion('binwiederhier/ntfy'),
  sentence: 'Push notifications',
  category: 'Monitoring',
  memory: '64 MiB',
  storage: '1 GiB',
  site: { service: 'ntfy', port: 80, published: 8085 },
  asks: [{ name: 'admin_password', label: 'Admin password', of: 'password' }],
  checkedAgainst: [{ repository: 'binwiederhier/ntfy', version: 'v2.13.0' }],
  firstVisit: {
    access: 'login',
    note: 'Log in as admin with the password that was set when the stack was created. Publishing and subscribing both require a password or an access token.',
  },
  openIf: [
    {
      applies: ({ files }, env) => isOpen(env) && !Object.hasOwn(files, 'admin_password.txt'),
      note: 'This stack was created without authentication, so anyone can read and publish messages. The current template adds a user named admin and requires every client to log in. Before you deploy the update, set the password in admin_password.txt.',
    },
    {
      applies: (_, env) => isOpen(env),
      note: 'Anyone can read or publish messages. To require a login, set NTFY_AUTH_FILE, set NTFY_AUTH_DEFAULT_ACCESS to deny-all, and deploy again.',
    },
  ],
  compose: `services:
  ntfy:
    image: ${pinnedImage('binwiederhier/ntfy')}
    entrypoint: ['sh', '/start.sh']
    environment:
      NTFY_BASE_URL: $SITE_URL
      NTFY_CACHE_FILE: /var/cache/ntfy/cache.db
      NTFY_BEHIND_PROXY: 'true'
      NTFY_AUTH_FILE: /var/lib/ntfy/user.db
      NTFY_AUTH_DEFAULT_ACCESS: deny-all
      NTFY_ENABLE_LOGIN: 'true'
    secrets: [admin_password]
    configs:
      - source: start
        target: /start.sh
    volumes:
      - cache:/var/cache/ntfy
      - users:/var/lib/ntfy
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:80/v1/health']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 30s

volumes:
  cache: {}
  users: {}

configs:
  start:
    file: ./start.sh

secrets:
  admin_password:
    file: ./admin_password.txt
`,
  files: {
    'start.sh': `set -eu
# "ntfy user" refuses to create the database file.
touch "$NTFY_AUTH_FILE"
NTFY_PASSWORD="$(cat /run/secrets/admin_password)" ntfy user add --role=admin --ignore-exists admin
exec ntfy serve
`,
  },
})
