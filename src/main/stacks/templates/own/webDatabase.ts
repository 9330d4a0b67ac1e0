// A web server in front, a database behind on a network of its own, its password a secret.
import { ownTemplate } from '../ownTemplate.ts'

export const webDatabase = ownTemplate({
  id: 'web-database',
  name: 'Web and database',
  version: '1',
  sentence: 'A web server and PostgreSQL, to begin an own stack with',
  category: 'Development',
  memory: '128 MiB',
  storage: '1 GiB',
  site: { service: 'web', port: 80, published: 8080 },
  asks: [{ name: 'WEB_IMAGE', label: 'Image of the web server', value: 'nginx:1.30.4-alpine' }],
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
    image: postgres:17.6-alpine
    environment:
      POSTGRES_DB: app
      POSTGRES_USER: app
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-U', 'app']
      interval: 10s
      timeout: 5s
      retries: 5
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
