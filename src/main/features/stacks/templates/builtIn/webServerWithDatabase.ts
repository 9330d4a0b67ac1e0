// A starter stack with a web server and a database. The database is on an internal network, and its password
// is stored as a Swarm secret.
import { pinnedImage } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const webServerWithDatabase = defineTemplate({
  id: 'web-database',
  name: 'Web and database',
  version: '1',
  sentence: 'nginx with PostgreSQL',
  category: 'Websites',
  memory: '128 MiB',
  storage: '1 GiB',
  site: { service: 'web', port: 80, published: 8080 },
  asks: [{ name: 'WEB_IMAGE', label: 'Web server image', value: pinnedImage('nginx') }],
  checkedAgainst: [{ repository: 'docker-library/official-images', version: '37079fb336' }],
  firstVisit: {
    access: 'website',
    note: 'The database is reachable only from the web service.',
  },
  compose: `services:
  web:
    image: $WEB_IMAGE
    environment:
      DATABASE_HOST: db
      DATABASE_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    networks: [front, back]
    deploy:
      replicas: 2
      update_config:
        order: start-first
        failure_action: rollback

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: app
      POSTGRES_USER: app
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'app']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m
    networks: [back]

networks:
  front: {}
  back:
    internal: true

volumes:
  database: {}

secrets:
  db_password:
    file: ./db_password.txt
`,
})
