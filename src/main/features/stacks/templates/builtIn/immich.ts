// Immich's search feature requires a custom PostgreSQL image.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const immich = defineTemplate({
  id: 'immich',
  name: 'Immich',
  version: pinnedVersion('ghcr.io/immich-app/immich-server'),
  sentence: 'Photo library',
  category: 'Files and photos',
  memory: '6 GiB',
  storage: '100 GiB or more',
  site: { service: 'immich-server', port: 2283 },
  checkedAgainst: [
    { repository: 'immich-app/immich', version: 'v2.5.6' },
    { repository: 'immich-app/immich', version: 'server/Dockerfile with base image 202607061334' },
    { repository: 'immich-app/base-images', version: 'ff4be93' },
  ],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and create the admin account. The first start takes a few minutes.',
  },
  compose: `services:
  immich-server:
    image: ${pinnedImage('ghcr.io/immich-app/immich-server')}
    environment:
      DB_HOSTNAME: database
      DB_DATABASE_NAME: immich
      DB_USERNAME: postgres
      DB_PASSWORD_FILE: /run/secrets/db_password
      REDIS_HOSTNAME: redis
    secrets: [db_password]
    volumes:
      - photos:/data
    healthcheck:
      # The image's own check has no start period, so Swarm would kill a slow first start.
      start_period: 10m

  immich-machine-learning:
    image: ${pinnedImage('ghcr.io/immich-app/immich-machine-learning')}
    volumes:
      - models:/cache
    healthcheck:
      # The image's own check has no start period, so Swarm would kill a slow first start.
      start_period: 10m

  database:
    image: ${pinnedImage('ghcr.io/immich-app/postgres')}
    environment:
      POSTGRES_DB: immich
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
      POSTGRES_INITDB_ARGS: --data-checksums
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      # The image's own check runs only every 5 minutes before Engine 25.
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'postgres']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

  redis:
    image: ${pinnedImage('valkey/valkey')}
    healthcheck:
      test: ['CMD', 'valkey-cli', 'ping']
      interval: 10s
      timeout: 5s
      retries: 5

volumes:
  photos: {}
  models: {}
  database: {}

secrets:
  db_password:
    file: ./db_password.txt
`,
})
