// WordPress, with MariaDB.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const wordpress = defineTemplate({
  id: 'wordpress',
  name: 'WordPress',
  version: pinnedVersion('wordpress'),
  sentence: 'Website or blog',
  category: 'Websites',
  memory: '512 MiB',
  storage: '2 GiB',
  site: { service: 'wordpress', port: 80, published: 8082 },
  checkedAgainst: [{ repository: 'docker-library/wordpress', version: 'bf223d1c2' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and finish the installer, which creates the administrator account.',
  },
  compose: `services:
  wordpress:
    image: ${pinnedImage('wordpress')}
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - site:/var/www/html
    healthcheck:
      # Any response counts, because plugins and .htaccess rules can block any path.
      test: ['CMD', 'curl', '-sS', '-o', '/dev/null', 'http://127.0.0.1:80/wp-includes/images/blank.gif']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 10m

  db:
    image: ${pinnedImage('mariadb')}
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD_FILE: /run/secrets/db_password
      MARIADB_RANDOM_ROOT_PASSWORD: '1'
    secrets: [db_password]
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

secrets:
  db_password:
    file: ./db_password.txt
`,
})
