// Paperless-ngx, with PostgreSQL and Valkey.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const paperless = defineTemplate({
  id: 'paperless',
  name: 'Paperless-ngx',
  version: pinnedVersion('ghcr.io/paperless-ngx/paperless-ngx'),
  sentence: 'Scanned documents',
  category: 'Files and photos',
  memory: '1 GiB',
  storage: '10 GiB',
  site: { service: 'paperless', port: 8000 },
  asks: [
    { name: 'ADMIN_USER', label: 'Admin user name', value: 'admin' },
    { name: 'admin_password', label: 'Password', of: 'password' },
  ],
  generated: { secret_key: 'password:64' },
  checkedAgainst: [{ repository: 'paperless-ngx/paperless-ngx', version: 'v3.0.5' }],
  firstVisit: {
    access: 'login',
    note: 'Log in with the user name and password that were set when the stack was created. The first start takes a few minutes.',
  },
  compose: `services:
  paperless:
    image: ${pinnedImage('ghcr.io/paperless-ngx/paperless-ngx')}
    environment:
      PAPERLESS_URL: $SITE_URL
      PAPERLESS_REDIS: redis://broker:6379
      PAPERLESS_DBENGINE: postgresql
      PAPERLESS_DBHOST: db
      PAPERLESS_DBPASS_FILE: /run/secrets/db_password
      PAPERLESS_SECRET_KEY_FILE: /run/secrets/secret_key
      PAPERLESS_ADMIN_USER: $ADMIN_USER
      PAPERLESS_ADMIN_PASSWORD_FILE: /run/secrets/admin_password
    secrets: [db_password, secret_key, admin_password]
    volumes:
      - data:/usr/src/paperless/data
      - media:/usr/src/paperless/media
      - consume:/usr/src/paperless/consume
      - export:/usr/src/paperless/export
    deploy:
      labels:
        swarmdeck.data.disposable: /usr/src/paperless/export
    healthcheck:
      # The image's own check has no start period, so Swarm would kill a slow first start.
      start_period: 10m

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: paperless
      POSTGRES_USER: paperless
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'paperless']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

  broker:
    image: ${pinnedImage('valkey/valkey')}
    volumes:
      - broker:/data
    deploy:
      labels:
        swarmdeck.data.disposable: /data

volumes:
  data: {}
  media: {}
  consume: {}
  export: {}
  database: {}
  broker: {}

secrets:
  db_password:
    file: ./db_password.txt
  secret_key:
    file: ./secret_key.txt
  admin_password:
    file: ./admin_password.txt
`,
})
