// Matomo with MariaDB. The environment variables prefill the installer's database fields.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const matomo = defineTemplate({
  id: 'matomo',
  name: 'Matomo',
  version: pinnedVersion('matomo'),
  sentence: 'Web analytics',
  category: 'Websites',
  memory: '512 MiB',
  storage: '5 GiB',
  site: { service: 'matomo', port: 80, published: 8084 },
  checkedAgainst: [{ repository: 'matomo-org/docker', version: '901bc242ec' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and finish the installer. Its database fields are already filled in.',
  },
  compose: `services:
  matomo:
    image: ${pinnedImage('matomo')}
    environment:
      MATOMO_DATABASE_HOST: db
      MATOMO_DATABASE_DBNAME: matomo
      MATOMO_DATABASE_USERNAME: matomo
      MATOMO_DATABASE_PASSWORD: $DB_PASSWORD
    volumes:
      - site:/var/www/html
    healthcheck:
      # Any response counts, because plugins and .htaccess rules can block any path.
      test: ['CMD', 'curl', '-sS', '-o', '/dev/null', 'http://127.0.0.1:80/matomo.js']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

  db:
    image: ${pinnedImage('mariadb')}
    environment:
      MARIADB_DATABASE: matomo
      MARIADB_USER: matomo
      MARIADB_PASSWORD: $DB_PASSWORD
      MARIADB_RANDOM_ROOT_PASSWORD: '1'
    volumes:
      - database:/var/lib/mysql
    healthcheck:
      test: ['CMD', 'healthcheck.sh', '--connect', '--innodb_initialized']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

volumes:
  site: {}
  database: {}
`,
})
