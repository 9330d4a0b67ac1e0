// Vaultwarden needs a domain because its web vault works only over HTTPS.
import { pinnedImage, pinnedVersion } from '../../../../../shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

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
  openIf: {
    applies: ({ answers }) => answers.values['SIGNUPS'] === 'true',
    note: 'This stack was created with open sign-ups. Create your account, then set the variable SIGNUPS to false and deploy again. Vaultwarden requires HTTPS.',
  },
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
