// Vikunja, with PostgreSQL.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate, isOff } from '../defineTemplate.ts'

export const vikunja = defineTemplate({
  id: 'vikunja',
  name: 'Vikunja',
  version: pinnedVersion('vikunja/vikunja'),
  sentence: 'Tasks and projects',
  category: 'Productivity',
  memory: '256 MiB',
  storage: '1 GiB',
  site: { service: 'vikunja', port: 3456 },
  checkedAgainst: [{ repository: 'go-vikunja/vikunja', version: 'v2.5.0' }],
  firstVisit: {
    access: 'login',
    note: 'Registration is closed. To create an account, choose “Run a command…” in the vikunja service’s menu, select “Run without a shell”, and enter “/app/vikunja/vikunja user create -u NAME -e EMAIL -p TEMPORARY_PASSWORD”. Then log in and change the password.',
  },
  openIf: [
    {
      applies: (_, env) => !isOff(env['VIKUNJA_SERVICE_ENABLEREGISTRATION']),
      note: 'Registration is open. Create your accounts, then set VIKUNJA_SERVICE_ENABLEREGISTRATION to false, as the current template does, and deploy again.',
    },
  ],
  // The app has no health check, because `vikunja healthcheck` runs migrations, which a timeout would interrupt.
  compose: `services:
  vikunja:
    image: ${pinnedImage('vikunja/vikunja')}
    # The image's user 1000 cannot write to a new volume, which belongs to root.
    user: '0'
    environment:
      VIKUNJA_SERVICE_PUBLICURL: $SITE_URL
      VIKUNJA_SERVICE_ENABLEREGISTRATION: 'false'
      VIKUNJA_SERVICE_SECRET_FILE: /run/secrets/service_secret
      VIKUNJA_DATABASE_TYPE: postgres
      VIKUNJA_DATABASE_HOST: db
      VIKUNJA_DATABASE_DATABASE: vikunja
      VIKUNJA_DATABASE_USER: vikunja
      VIKUNJA_DATABASE_PASSWORD_FILE: /run/secrets/db_password
    secrets: [service_secret, db_password]
    volumes:
      - files:/app/vikunja/files

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: vikunja
      POSTGRES_USER: vikunja
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'vikunja']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

volumes:
  files: {}
  database: {}

secrets:
  service_secret:
    file: ./service_secret.txt
  db_password:
    file: ./db_password.txt
`,
})
