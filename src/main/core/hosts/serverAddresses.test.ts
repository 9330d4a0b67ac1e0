import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { readServerAddresses } from './serverAddresses.ts'

const never = new AbortController().signal

it('lists the default route’s address first and skips container interfaces', async () => {
  const host = fakeHost({
    run: () => ({
      stdout: [
        'addr 1: lo    inet 127.0.0.1/8 scope host lo',
        'addr 2: eth0    inet 192.168.7.5/24 brd 192.168.7.255 scope global eth0',
        'addr 3: eth1    inet 10.20.0.5/24 brd 10.20.0.255 scope global eth1',
        'addr 4: docker0    inet 172.17.0.1/16 brd 172.17.255.255 scope global docker0',
        'route eth1\t00000000\t0100140A\t0003\t0\t0\t0\t00000000\t0\t0\t0',
      ].join('\n'),
    }),
  })
  expect(await readServerAddresses(host, never)).toEqual(['10.20.0.5', '192.168.7.5'])
})

it('returns an empty list if the host has no shell', async () => {
  expect(await readServerAddresses(fakeHost({}), never)).toEqual([])
})

it('throws if the host is unreachable', async () => {
  const host = {
    shell: () => Promise.reject(new AppError('ssh.unreachable', 'No answer.')),
  }
  await expect(readServerAddresses(host, never)).rejects.toMatchObject({ code: 'ssh.unreachable' })
})
