import { describe, expect, it } from 'vitest'
import { share } from '../model/data/networkShare.ts'
import { parseShareAddress } from './parseShareAddress.ts'

const nfs = { kind: 'nfs', server: 'nas.test', path: '/srv/nfs' }
const cifs = { kind: 'cifs', server: 'nas.test', share: 'team' }

describe('parseShareAddress', () => {
  const forms: [string, object][] = [
    ['nas.test:/srv/nfs', nfs],
    ['nfs://nas.test/srv/nfs', nfs],
    ['NFS://nas.test:/srv/nfs', nfs],
    ['nfs://nas.test:12049/my%20files', { ...nfs, path: '/my files', extra: 'port=12049' }],
    ['nas.test:/100% full', { ...nfs, path: '/100% full' }],
    ['[fd00::5]:/srv/nfs', { ...nfs, server: 'fd00::5' }],
    ['fd00::5:/srv/nfs', { ...nfs, server: 'fd00::5' }],
    ['nfs://[fd00::5]/srv/nfs', { ...nfs, server: 'fd00::5' }],
    ['//nas.test/team', cifs],
    ['\\\\nas.test\\team\\', cifs],
    ['\\\\nas.test\\team\\Sales 2', { ...cifs, share: 'team/Sales 2' }],
    ['smb://[fd00::5]/team', { ...cifs, server: 'fd00::5' }],
    ['smb://ACME;ann:a%2Cb@c@nas.test/team/', { ...cifs, domain: 'ACME', user: 'ann', password: 'a,b@c' }],
    [
      'nas.test:/srv/nfs\t/mnt/nas  nfs  defaults,_netdev,vers=4.1,soft,ro,noatime,x-systemd.automount 0 0',
      { ...nfs, version: '4.1', retry: 'soft', readOnly: true, extra: 'noatime' },
    ],
    [
      '//nas.test/my\\040team /mnt cifs username=ann,password=a=b,vers=3.0,uid=1000,nofail 0 0',
      { ...cifs, share: 'my team', user: 'ann', password: 'a=b', version: '3.0', extra: 'uid=1000' },
    ],
    ['//nas.test/team /mnt cifs credentials=/root/.smb,vers=1.0', { ...cifs, extra: 'vers=1.0' }],
    ['sudo mount -t nfs -o nfsvers=3 nas.test:/srv/nfs /mnt/nas', { ...nfs, version: '3' }],
    [
      'mount.cifs //nas.test/team /mnt -o "user=ann%a b",rw',
      { ...cifs, user: 'ann', password: 'a b', readOnly: false },
    ],
  ]

  it.each(forms)('parses %s, even with surrounding quotes, whitespace or comments', (text, fields) => {
    for (const pasted of [
      text,
      `\uFEFF${text}  \r\n`,
      `"${text}"`,
      ` “${text}” `,
      `# NAS\r\n${text}\r\n\r\n`,
    ])
      expect(parseShareAddress(pasted), pasted).toEqual(fields)
    expect(share.safeParse(fields).success).toBe(true)
  })

  it.each([
    '',
    'nas.test',
    'fd00::5',
    '/srv',
    'nas.test:2049',
    '\\\\nas.test',
    'smb://nas.test/',
    'https://nas.test/a',
    'a:/x\nb:/y',
    '/dev/sda1 /mnt ext4 defaults 0 0',
  ])('rejects %j', (text) => expect(parseShareAddress(text)).toBeNull())
})
