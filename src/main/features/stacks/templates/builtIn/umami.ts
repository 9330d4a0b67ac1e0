// Umami with PostgreSQL. Umami reads its passwords only from environment variables.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const umami = defineTemplate({
  id: 'umami',
  name: 'Umami',
  version: pinnedVersion('ghcr.io/umami-software/umami'),
  sentence: 'Analytics without cookies',
  category: 'Websites',
  memory: '512 MiB',
  storage: '2 GiB',
  site: { service: 'umami', port: 3000, published: 3002 },
  checkedAgainst: [{ repository: 'umami-software/umami', version: '02fa5e5d1a' }],
  firstVisit: {
    access: 'defaultLogin',
    note: 'Right after the deploy, log in as “admin” with the password “umami”. Then change the password.',
  },
  compose: `services:
  umami:
    image: ${pinnedImage('ghcr.io/umami-software/umami')}
    environment:
      DATABASE_URL: postgresql://umami:$DB_PASSWORD@db:5432/umami
      APP_SECRET: $APP_SECRET
    healthcheck:
      test: ['CMD', 'curl', '-fsS', '-o', '/dev/null', 'http://127.0.0.1:3000/api/heartbeat']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: umami
      POSTGRES_USER: umami
      POSTGRES_PASSWORD: $DB_PASSWORD
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'umami']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

volumes:
  database: {}
`,
})
