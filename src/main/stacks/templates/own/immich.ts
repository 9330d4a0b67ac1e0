// Immich, with the PostgreSQL that its search needs.
import { ownTemplate } from '../ownTemplate.ts'

export const immich = ownTemplate({
  id: 'immich',
  name: 'Immich',
  version: '3.0.2',
  sentence: 'Photos and videos from your phones',
  category: 'Media',
  memory: '6 GiB',
  storage: '100 GiB or more',
  site: { service: 'immich-server', port: 2283 },
  compose: `services:
  immich-server:
    image: ghcr.io/immich-app/immich-server:v3.0.2
    environment:
      DB_HOSTNAME: database
      DB_DATABASE_NAME: immich
      DB_USERNAME: postgres
      DB_PASSWORD_FILE: /run/secrets/db_password
      REDIS_HOSTNAME: redis
    secrets: [db_password]
    volumes:
      - photos:/data

  immich-machine-learning:
    image: ghcr.io/immich-app/immich-machine-learning:v3.0.2
    volumes:
      - models:/cache

  database:
    image: ghcr.io/immich-app/postgres:14-vectorchord0.4.3-pgvectors0.2.0
    environment:
      POSTGRES_DB: immich
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
      POSTGRES_INITDB_ARGS: --data-checksums
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }

  redis:
    image: valkey/valkey:8.1.4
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
