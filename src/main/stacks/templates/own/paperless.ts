// Paperless-ngx, with PostgreSQL and Valkey.
import { ownTemplate } from '../ownTemplate.ts'

export const paperless = ownTemplate({
  id: 'paperless',
  name: 'Paperless-ngx',
  version: '3.0.5',
  sentence: 'Scanned papers, searchable',
  category: 'Office',
  memory: '1 GiB',
  storage: '10 GiB',
  site: { service: 'paperless', port: 8000 },
  asks: [
    { name: 'ADMIN_USER', label: 'First login', value: 'admin' },
    { name: 'admin_password', label: 'Password', of: 'password' },
  ],
  generated: { secret_key: 'password:64' },
  compose: `services:
  paperless:
    image: ghcr.io/paperless-ngx/paperless-ngx:3.0.5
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

  db:
    image: postgres:17.6-alpine
    environment:
      POSTGRES_DB: paperless
      POSTGRES_USER: paperless
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-U', 'paperless']
      interval: 10s
      timeout: 5s
      retries: 5

  broker:
    image: valkey/valkey:8.1.4
    volumes:
      - broker:/data

volumes:
  data: {}
  media: {}
  consume: {}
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
