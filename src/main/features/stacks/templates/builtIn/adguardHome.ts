import { pinnedImage, pinnedVersion } from '#shared/imageTags.ts'
import { defineTemplate } from '../defineTemplate.ts'

export const adguardHome = defineTemplate({
  id: 'adguard-home',
  name: 'AdGuard Home',
  version: pinnedVersion('adguard/adguardhome'),
  sentence: 'DNS filter and ad blocker',
  category: 'Network',
  memory: '128 MiB',
  storage: '1 GiB',
  site: { service: 'adguard', port: 3000, published: 3004 },
  asks: [
    {
      name: 'DNS_PORT',
      label: 'DNS port',
      description:
        'Devices send DNS queries to port 53. The port must be free on the chosen node, but systemd-resolved often uses it.',
      of: 'port',
      value: '53',
    },
  ],
  checkedAgainst: [{ repository: 'AdguardTeam/AdGuardHome', version: '75e43ab5b2' }],
  firstVisit: {
    access: 'firstVisitor',
    note: 'Open the application right after the deploy and finish the setup wizard. In the wizard, use port 3000 for the web interface and port 53 for DNS. The DNS server runs on the chosen node and accepts queries from anyone, so do not expose its port to the internet.',
  },
  compose: `services:
  adguard:
    image: ${pinnedImage('adguard/adguardhome')}
    environment:
      # The setup wizard would otherwise move the page to port 80.
      ADGUARD_HOME_DEFAULT_WEB_PORT: '3000'
    ports:
      # Host mode: through the routing mesh, all devices would share one address and one rate limit.
      - { target: 53, published: $DNS_PORT, protocol: tcp, mode: host }
      - { target: 53, published: $DNS_PORT, protocol: udp, mode: host }
    volumes:
      - work:/opt/adguardhome/work
      - conf:/opt/adguardhome/conf

volumes:
  work: {}
  conf: {}
`,
})
