// The database password must be interpolated into DATABASE_URL, so it is a variable instead of a Swarm secret.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const miniflux = defineTemplate({
  id: 'miniflux',
  name: 'Miniflux',
  version: pinnedVersion('miniflux/miniflux'),
  sentence: 'RSS feed reader',
  category: 'Productivity',
  memory: '128 MiB',
  storage: '1 GiB',
  site: { service: 'miniflux', port: 8080, published: 8083 },
  asks: [
    { name: 'ADMIN_USER', label: 'Admin user name', value: 'admin' },
    {
      name: 'admin_password',
      label: 'Password',
      description: 'At least 6 characters.',
      of: 'password',
      minLength: 6,
    },
  ],
  checkedAgainst: [{ repository: 'miniflux/v2', version: '2.3.3' }],
  firstVisit: {
    access: 'login',
    note: 'Log in with the user name and password that were set when the stack was created.',
  },
  compose: `services:
  miniflux:
    image: ${pinnedImage('miniflux/miniflux')}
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
      start_period: 10m

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: miniflux
      POSTGRES_USER: miniflux
      POSTGRES_PASSWORD: $DB_PASSWORD
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'miniflux']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

volumes:
  database: {}

secrets:
  admin_password:
    file: ./admin_password.txt
`,
})
