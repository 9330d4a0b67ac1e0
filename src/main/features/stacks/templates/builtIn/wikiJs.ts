// Wiki.js, with PostgreSQL.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const wikiJs = defineTemplate({
  id: 'wiki-js',
  name: 'Wiki.js',
  version: pinnedVersion('ghcr.io/requarks/wiki'),
  sentence: 'Team wiki',
  category: 'Websites',
  memory: '512 MiB',
  storage: '2 GiB',
  site: { service: 'wiki', port: 3000, published: 3003 },
  checkedAgainst: [{ repository: 'requarks/wiki', version: 'v2.5.314' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and create the administrator account. Guests can read pages until you change the permissions of the “Guests” group.',
  },
  compose: `services:
  wiki:
    image: ${pinnedImage('ghcr.io/requarks/wiki')}
    environment:
      DB_TYPE: postgres
      DB_HOST: db
      DB_PORT: '5432'
      DB_NAME: wiki
      DB_USER: wiki
      DB_PASS_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - content:/wiki/data/content
    healthcheck:
      test: ['CMD', 'curl', '-fsS', '-o', '/dev/null', 'http://127.0.0.1:3000/healthz']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: wiki
      POSTGRES_USER: wiki
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'wiki']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

volumes:
  content: {}
  database: {}

secrets:
  db_password:
    file: ./db_password.txt
`,
})
