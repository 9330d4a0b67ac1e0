import { describe, expect, it } from 'vitest'
import { share } from '../model/data/networkShare.ts'
import {
  passwordPlaceholder,
  shareAddress,
  shareFromAddress,
  shareOptions,
  volumeKind,
  volumeYaml,
} from './shareOptions.ts'
import { commandLine } from '../actions/index.ts'

const nfs = share.parse({
  kind: 'nfs',
  server: '10.0.0.5',
  path: '/srv/data',
  version: '4.1',
  extra: 'noatime',
})
const cifs = share.parse({
  kind: 'cifs',
  server: 'files',
  share: '/team',
  user: 'web',
  domain: 'ACME',
  version: '3.0',
  readOnly: true,
})

describe('the driver options of a share', () => {
  it('use the local driver’s format for NFS', () => {
    expect(shareOptions(nfs)).toEqual({
      type: 'nfs',
      device: ':/srv/data',
      o: 'addr=10.0.0.5,nfsvers=4.1,rw,hard,noatime',
    })
  })

  it('always specify a version, because the kernel defaults to 3', () => {
    const any = share.parse({ kind: 'nfs', server: 's', path: '/x', version: 'auto' })
    expect(shareOptions(any)['o']).toBe('addr=s,nfsvers=4,rw,hard')
    expect(share.parse({ kind: 'nfs', server: 's', path: '/x' })).toEqual(any)
  })

  it('disable locking for version 3 by default', () => {
    const three = share.parse({ kind: 'nfs', server: 's', path: '/x', version: '3', retry: 'soft' })
    expect(shareOptions(three)['o']).toBe('addr=s,nfsvers=3,rw,soft,nolock')
    expect(shareOptions({ ...three, extra: 'lock' })['o']).toBe('addr=s,nfsvers=3,rw,soft,lock')
  })

  it('include the CIFS credentials, or use guest if there are none', () => {
    expect(shareOptions(cifs, 'hunter2')).toEqual({
      type: 'cifs',
      device: '//files/team',
      o: 'addr=files,username=web,password=hunter2,domain=ACME,vers=3.0,ro',
    })
    expect(shareOptions(share.parse({ kind: 'cifs', server: 'files', share: 'pub' }), 'ignored')['o']).toBe(
      'addr=files,username=guest,rw',
    )
  })

  it('escape commas in a password by doubling them', () => {
    const options = shareOptions(cifs, 'ab,cd')
    expect(options['o']).toContain(',password=ab,,cd,domain=')
    expect(volumeYaml('team', options)).toContain('password=${SHARE_PASSWORD},domain=')
  })

  it('split the domain from the user name unless a domain is set', () => {
    const login = (domain: string) =>
      shareOptions(share.parse({ kind: 'cifs', server: 'files', share: 'team', user: 'ACME\\web', domain }))
    expect(login('')['o']).toContain('username=web,domain=ACME,')
    expect(login('LAB')['o']).toContain('username=ACME\\web,domain=LAB,')
  })

  it('never show the password in a command or stack file', () => {
    const options = shareOptions(cifs, 'hunter2')
    const [line] = commandLine({
      kind: 'volume.create',
      name: 'team',
      nodes: ['n'],
      driver: 'local',
      options,
      labels: {},
    })
    expect(line).not.toContain('hunter2')
    expect(line).toContain(`password=${passwordPlaceholder}`)
    expect(volumeYaml('team', shareOptions(cifs, 'hunter2'))).toContain('password=${SHARE_PASSWORD}')
  })

  it('can be read back as a volume kind and address', () => {
    expect(volumeKind('local', shareOptions(nfs))).toBe('nfs')
    expect(shareAddress(shareOptions(nfs))).toBe('10.0.0.5:/srv/data')
    expect(volumeKind('local', shareOptions(cifs))).toBe('cifs')
    expect(volumeKind('local', { type: 'none', o: 'bind', device: '/srv' })).toBe('bind')
    expect(volumeKind('local', {})).toBe('local')
    expect(volumeKind('rclone', {})).toBe('rclone')
  })

  it('reject an invalid server or path', () => {
    expect(share.safeParse({ kind: 'nfs', server: 'a b', path: '/x' }).success).toBe(false)
    expect(share.safeParse({ kind: 'nfs', server: 'a', path: 'x' }).success).toBe(false)
  })
})

it('parses an address into a share with the volume form’s defaults', () => {
  const plain = (given: object) => share.parse(given)
  expect(shareFromAddress(' nas.lab:/srv ')).toEqual(plain({ kind: 'nfs', server: 'nas.lab', path: '/srv' }))
  expect(shareFromAddress('[fd00::5]:/srv')).toEqual(plain({ kind: 'nfs', server: 'fd00::5', path: '/srv' }))
  expect(shareFromAddress('//nas/a/b')).toEqual(plain({ kind: 'cifs', server: 'nas', share: 'a/b' }))
  expect(shareFromAddress('//ann@nas/a')).toEqual(
    plain({ kind: 'cifs', server: 'nas', share: 'a', user: 'ann' }),
  )
  for (const none of ['', 'nas', '/srv', 'nas:srv', '//nas']) expect(shareFromAddress(none), none).toBeNull()
})
