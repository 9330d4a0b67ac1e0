// Umami, with PostgreSQL. It reads its passwords from variables only.
import { ownTemplate } from '../ownTemplate.ts'

export const umami = ownTemplate({
  id: 'umami',
  name: 'Umami',
  version: '3.0.3',
  sentence: 'Counts the visitors of your websites, without cookies',
  category: 'Websites',
  memory: '512 MiB',
  storage: '2 GiB',
  site: { service: 'umami', port: 3000, published: 3002 },
  compose: `services:
  umami:
    image: ghcr.io/umami-software/umami:3.0.3
    environment:
      DATABASE_URL: postgresql://umami:$DB_PASSWORD@db:5432/umami
      APP_SECRET: $APP_SECRET
    healthcheck:
      test: ['CMD', 'curl', '-fsS', '-o', '/dev/null', 'http://127.0.0.1:3000/api/heartbeat']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 1m

  db:
    image: postgres:17.6-alpine
    environment:
      POSTGRES_DB: umami
      POSTGRES_USER: umami
      POSTGRES_PASSWORD: $DB_PASSWORD
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-U', 'umami']
      interval: 10s
      timeout: 5s
      retries: 5

volumes:
  database: {}
`,
})
