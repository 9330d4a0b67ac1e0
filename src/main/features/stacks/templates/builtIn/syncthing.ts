// Syncthing devices connect to each other on port 22000.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const syncthing = defineTemplate({
  id: 'syncthing',
  name: 'Syncthing',
  version: pinnedVersion('syncthing/syncthing'),
  sentence: 'File synchronization',
  category: 'Files and photos',
  memory: '256 MiB',
  storage: '10 GiB or more',
  site: { service: 'syncthing', port: 8384 },
  asks: [
    { name: 'admin_password', label: 'Admin password', of: 'password' },
    { name: 'SYNC_PORT', label: 'Sync port', of: 'port', value: '22000' },
  ],
  checkedAgainst: [{ repository: 'syncthing/syncthing', version: 'v2.1.3' }],
  firstVisit: {
    access: 'login',
    note: 'Log in as admin with the password that was set when the stack was created. Keep shared folders under /var/syncthing.',
  },
  openIf: [
    {
      applies: ({ files }) => !Object.hasOwn(files, 'admin_password.txt'),
      note: 'This stack was created without a password. Until a password is set, anyone can control Syncthing and read its files. Set one in Syncthing’s settings, or enter one in admin_password.txt and deploy the current template.',
    },
  ],
  compose: `services:
  syncthing:
    image: ${pinnedImage('syncthing/syncthing')}
    entrypoint: ['sh', '/start.sh']
    secrets: [admin_password]
    configs:
      - source: start
        target: /start.sh
    ports:
      - $SYNC_PORT:22000/tcp
      - $SYNC_PORT:22000/udp
    volumes:
      - data:/var/syncthing
    healthcheck:
      # With the image's own timing, Swarm would kill a slow start or migration.
      start_period: 10m

volumes:
  data: {}

configs:
  start:
    file: ./start.sh

secrets:
  admin_password:
    file: ./admin_password.txt
`,
  files: {
    'start.sh': `set -eu
# Sets the login only if the web interface has none, so a password that was changed there stays.
if ! sed -n '/<gui /,/<.gui>/p' "$STHOMEDIR/config.xml" 2>/dev/null | grep -q '<password>[^<]'; then
  /bin/entrypoint.sh /bin/syncthing generate --no-port-probing --gui-user=admin --gui-password=- </run/secrets/admin_password
fi
exec /bin/entrypoint.sh /bin/syncthing
`,
  },
})
