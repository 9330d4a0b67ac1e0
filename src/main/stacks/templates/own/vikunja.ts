// Vikunja, with PostgreSQL.
import { ownTemplate } from '../ownTemplate.ts'

export const vikunja = ownTemplate({
  id: 'vikunja',
  name: 'Vikunja',
  version: '2.5.0',
  sentence: 'Tasks and projects for a team',
  category: 'Office',
  memory: '256 MiB',
  storage: '1 GiB',
  site: { service: 'vikunja', port: 3456 },
  compose: `services:
  vikunja:
    image: vikunja/vikunja:2.5.0
    environment:
      VIKUNJA_SERVICE_PUBLICURL: $SITE_URL
      VIKUNJA_SERVICE_SECRET_FILE: /run/secrets/service_secret
      VIKUNJA_DATABASE_TYPE: postgres
      VIKUNJA_DATABASE_HOST: db
      VIKUNJA_DATABASE_DATABASE: vikunja
      VIKUNJA_DATABASE_USER: vikunja
      VIKUNJA_DATABASE_PASSWORD_FILE: /run/secrets/db_password
    secrets: [service_secret, db_password]
    volumes:
      - files:/app/vikunja/files
    healthcheck:
      test: ['CMD', '/app/vikunja/vikunja', 'healthcheck']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 30s

  db:
    image: postgres:17.6-alpine
    environment:
      POSTGRES_DB: vikunja
      POSTGRES_USER: vikunja
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-U', 'vikunja']
      interval: 10s
      timeout: 5s
      retries: 5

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
