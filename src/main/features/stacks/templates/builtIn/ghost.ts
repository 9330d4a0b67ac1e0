// Ghost supports only MySQL, and reads the database password only from an environment variable.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const ghost = defineTemplate({
  id: 'ghost',
  name: 'Ghost',
  version: pinnedVersion('ghost'),
  sentence: 'Blog and newsletter',
  category: 'Websites',
  memory: '1 GiB',
  storage: '2 GiB',
  site: { service: 'ghost', port: 2368 },
  checkedAgainst: [
    { repository: 'TryGhost/docker-library-ghost', version: '0da6924c7e' },
    { repository: 'TryGhost/Ghost', version: 'ghost 6.59.0' },
  ],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open /ghost right after the deploy and create the owner account. Newsletters and member logins need mail settings in the stack file.',
  },
  compose: `services:
  ghost:
    image: ${pinnedImage('ghost')}
    environment:
      url: $SITE_URL
      database__client: mysql
      database__connection__host: db
      database__connection__database: ghost
      database__connection__user: ghost
      database__connection__password: $DB_PASSWORD
      # A login from a new browser would need a code sent by email. Turn this on after you set up mail.
      security__staffDeviceVerification: 'false'
    volumes:
      - content:/var/lib/ghost/content

  db:
    image: ${pinnedImage('mysql')}
    environment:
      MYSQL_DATABASE: ghost
      MYSQL_USER: ghost
      MYSQL_PASSWORD: $DB_PASSWORD
      MYSQL_RANDOM_ROOT_PASSWORD: '1'
    volumes:
      - database:/var/lib/mysql
    healthcheck:
      test: ['CMD', 'mysqladmin', 'ping', '-h', '127.0.0.1']
      interval: 10s
      timeout: 10s
      retries: 12
      start_period: 30m

volumes:
  content: {}
  database: {}
`,
})
