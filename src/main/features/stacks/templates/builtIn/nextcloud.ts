// Nextcloud with PostgreSQL, Redis for file locking, and a cron service for background jobs.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const nextcloud = defineTemplate({
  id: 'nextcloud',
  name: 'Nextcloud',
  version: pinnedVersion('nextcloud'),
  sentence: 'Files and calendars',
  category: 'Files and photos',
  memory: '1 GiB',
  storage: '20 GiB or more',
  site: { service: 'nextcloud', port: 80, published: 8080, domain: 'needed' },
  asks: [
    { name: 'ADMIN_USER', label: 'Admin user name', value: 'admin' },
    { name: 'admin_password', label: 'Password', of: 'password' },
  ],
  checkedAgainst: [{ repository: 'nextcloud/docker', version: '40916c0cb9' }],
  firstVisit: {
    access: 'login',
    note: 'Log in with the user name and password that were set when the stack was created. The first start takes a few minutes.',
  },
  compose: `services:
  nextcloud:
    image: ${pinnedImage('nextcloud')}
    # The image stops trying to install after 2 minutes without a database, and then shows its installer to anyone.
    entrypoint: ['bash', '-c', 'until (: </dev/tcp/db/5432) 2>/dev/null; do sleep 2; done; exec /entrypoint.sh apache2-foreground']
    environment: &settings
      POSTGRES_HOST: db
      POSTGRES_DB: nextcloud
      POSTGRES_USER: nextcloud
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
      REDIS_HOST: redis
      NEXTCLOUD_ADMIN_USER: $ADMIN_USER
      NEXTCLOUD_ADMIN_PASSWORD_FILE: /run/secrets/admin_password
      NEXTCLOUD_TRUSTED_DOMAINS: $SITE_HOST
      OVERWRITEPROTOCOL: $SITE_PROTOCOL
      OVERWRITECLIURL: $SITE_URL
    secrets: [db_password, admin_password]
    volumes:
      - nextcloud:/var/www/html
    healthcheck:
      # Any response counts, because plugins and .htaccess rules can block any path.
      test: ['CMD', 'curl', '-sS', '-o', '/dev/null', 'http://127.0.0.1:80/status.php']
      interval: 30s
      timeout: 5s
      retries: 5
      start_period: 15m

  cron:
    image: ${pinnedImage('nextcloud')}
    entrypoint: /cron.sh
    environment: *settings
    secrets: [db_password, admin_password]
    volumes:
      - nextcloud:/var/www/html

  db:
    image: ${pinnedImage('postgres')}
    environment:
      POSTGRES_DB: nextcloud
      POSTGRES_USER: nextcloud
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - database:/var/lib/postgresql/data
      - { type: tmpfs, target: /dev/shm, tmpfs: { size: 268435456 } }
    healthcheck:
      test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'nextcloud']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

  redis:
    image: ${pinnedImage('redis')}
    healthcheck:
      test: ['CMD', 'redis-cli', 'ping']
      interval: 10s
      timeout: 5s
      retries: 5

volumes:
  nextcloud: {}
  database: {}

secrets:
  db_password:
    file: ./db_password.txt
  admin_password:
    file: ./admin_password.txt
`,
})
