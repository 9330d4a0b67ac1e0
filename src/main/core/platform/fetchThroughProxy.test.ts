// Uses an in-process proxy server.
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { fetchThroughProxy } from './fetchThroughProxy.ts'

let server: Server
let address = ''
const proxiedUrls: string[] = []
beforeEach(async () => {
  server = createServer((request, response) => {
    if (request.url !== '/') proxiedUrls.push(request.url ?? '')
    response.end('here')
  })
  server.on('connect', (request, socket) => {
    proxiedUrls.push(request.url ?? '')
    socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n')
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const bound = server.address()
  address = `http://127.0.0.1:${typeof bound === 'object' && bound !== null ? bound.port : 0}/`
})
afterEach(() => {
  server.closeAllConnections()
  server.close()
})

it('sends requests through the proxy, except for localhost and NO_PROXY hosts', async () => {
  fetchThroughProxy({ HTTPS_PROXY: address, NO_PROXY: 'inside.invalid' })
  await expect(fetch('https://hooks.invalid/x')).rejects.toThrow()
  expect(proxiedUrls).toEqual(['hooks.invalid:443'])
  await expect(fetch('https://inside.invalid/')).rejects.toThrow()
  await expect(fetch(address.replace('http:', 'https:'))).rejects.toThrow()
  expect(await (await fetch(address)).text()).toBe('here')
  expect(proxiedUrls).toEqual(['hooks.invalid:443'])
})
