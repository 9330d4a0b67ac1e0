// Vaultwarden needs a domain because its web vault works only over HTTPS.
import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate, isOff } from '../defineTemplate.ts'

const OPEN_NOTE =
  'Anyone can sign up. Create your account, then set the variable SIGNUPS to false and deploy again. Vaultwarden requires HTTPS.'

export const vaultwarden = defineTemplate({
  id: 'vaultwarden',
  name: 'Vaultwarden',
  version: pinnedVersion('vaultwarden/server'),
  sentence: 'Password manager (Bitwarden)',
  category: 'Productivity',
  memory: '64 MiB',
  storage: '1 GiB',
  site: { service: 'vaultwarden', port: 80, published: 8081, domain: 'needed' },
  asks: [
    {
      name: 'SIGNUPS',
      label: 'Who can sign up',
      description:
        'Invite people, including yourself, on the admin page. With open sign-ups, anyone can create an account.',
      of: 'choice',
      value: 'false',
      choices: [
        { value: 'true', label: 'Anyone who can reach the site' },
        { value: 'false', label: 'Only invited people' },
      ],
    },
    {
      name: 'admin_token',
      label: 'Admin page password',
      description: 'The admin page is at /admin.',
      of: 'password',
    },
  ],
  checkedAgainst: [{ repository: 'dani-garcia/vaultwarden', version: '1.37.2' }],
  firstVisit: {
    access: 'login',
    note: 'Log in at /admin with the admin page password and invite your email address. Then create your account with that address on the main page. Vaultwarden requires HTTPS.',
  },
  openIf: [{ applies: (_, env) => !isOff(env['SIGNUPS_ALLOWED']), note: OPEN_NOTE }],
  openChoice: { field: 'SIGNUPS', value: 'true', note: OPEN_NOTE },
  compose: `services:
  vaultwarden:
    image: ${pinnedImage('vaultwarden/server')}
    environment:
      DOMAIN: $SITE_URL
      SIGNUPS_ALLOWED: $SIGNUPS
      ADMIN_TOKEN_FILE: /run/secrets/admin_token
    secrets: [admin_token]
    volumes:
      - vault:/data
    healthcheck:
      # With the image's own timing, Swarm would kill a slow start or migration.
      start_period: 10m

volumes:
  vault: {}

secrets:
  admin_token:
    file: ./admin_token.txt
`,
})
