// Miniflux, with PostgreSQL. The address of the database holds its password, so it is made from a variable.
import { ownTemplate } from '../ownTemplate.ts'

export const miniflux = ownTemplate({
  id: 'miniflux',
  name: 'Miniflux',
  version: '2.3.3',
  sentence: 'News feeds, quick and without distraction',
  category: 'Office',
  memory: '128 MiB',
  storage: '1 GiB',
  site: { service: 'miniflux', port: 8080, published: 8083 },
  asks: [
    { name: 'ADMIN_USER', label: 'First login', value: 'admin' },
    { name: 'admin_password', label: 'Password', of: 'password' },
  ],
  compose: `services:
  miniflux:
    image: miniflux/miniflux:2.3.3
    environment:
      DATABASE_URL: postgres://miniflux:$DB_PASSWORD@db/miniflux?sslmode=disable
      RUN_MIGRATIONS: '1'
      CREATE_ADMIN: '1'
      ADMIN_USERNAME: $ADMIN_USER
      ADMIN_PASSWORD_FILE: /run/secrets/admin_password
      BASE_URL: $SITE_URL
    secrets: [admin_password]
    healthcheck:
      test: ['CMD', '/usr/bin/miniflux', '-healthcheck', 'auto']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 30s

  db:
    image: postgres:17.6-alpine
    environment:
      POSTGRES_DB: miniflux
      POSTGRES_USER: miniflux
      POSTGRES_PASSWORD: $DB_PASSWORD
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-U', 'miniflux']
      interval: 10s
      timeout: 5s
      retries: 5

volumes:
  database: {}

secrets:
  admin_password:
    file: ./admin_password.txt
`,
})
