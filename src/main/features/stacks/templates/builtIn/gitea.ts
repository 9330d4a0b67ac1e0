// Gitea with PostgreSQL. Serves Git over HTTPS, and over SSH on a separate port.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate, isOff } from '../defineTemplate.ts'

export const gitea = defineTemplate({
  id: 'gitea',
  name: 'Gitea',
  version: pinnedVersion('gitea/gitea'),
  sentence: 'Git hosting',
  category: 'Development',
  memory: '256 MiB',
  storage: '5 GiB',
  site: { service: 'gitea', port: 3000 },
  asks: [{ name: 'SSH_PORT', label: 'Git SSH port', of: 'port', value: '2222' }],
  checkedAgainst: [{ repository: 'go-gitea/gitea', version: 'v1.27.3' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy, and create the administrator account in the installer. Registration is closed, so the administrator adds other users.',
  },
  openIf: [
    {
      applies: ({ compose }) => !compose.includes('DISABLE_REGISTRATION'),
      note: 'This stack was created with a Gitea version in which any user can run commands on the server. Unless you turned off registration, anyone can become a user. Create the administrator account, and deploy the template update.',
    },
    {
      applies: (_, env) => isOff(env['GITEA__service__DISABLE_REGISTRATION']),
      note: 'Registration is open. To close it, set GITEA__service__DISABLE_REGISTRATION to true and deploy again.',
    },
  ],
  compose: `services:
  gitea:
    image: ${pinnedImage('gitea/gitea')}
    environment:
      GITEA__database__DB_TYPE: postgres
      GITEA__database__HOST: db:5432
      GITEA__database__NAME: gitea
      GITEA__database__USER: gitea
      GITEA__database__PASSWD__FILE: /run/secrets/db_password
      GITEA__server__ROOT_URL: $SITE_URL/
      GITEA__server__DOMAIN: $SITE_HOST
      GITEA__server__SSH_DOMAIN: $SITE_HOST
      GITEA__server__SSH_PORT: $SSH_PORT
      GITEA__service__DISABLE_REGISTRATION: 'true'
      # Registration through OpenID ignores the setting above.
      GITEA__openid__ENABLE_OPENID_SIGNUP: 'false'
      # Gitea would otherwise delete workflow runs after 400 days.
      GITEA__actions__RUN_RETENTION_DAYS: '0'
    secrets: [db_password]
    ports:
      - $SSH_PORT:22
    volumes:
      - gitea:/data
    healthcheck:
      test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:3000/api/healthz']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: gitea
      POSTGRES_USER: gitea
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'gitea']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

volumes:
  gitea: {}
  database: {}

secrets:
  db_password:
    file: ./db_password.txt
`,
})
