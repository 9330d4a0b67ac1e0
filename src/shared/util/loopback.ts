// Separate from network/addresses.ts, which would add ipaddr.js to the pages' startup bundle.
const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[?::1\]?)$/i

export const isLoopbackHost = (host: string): boolean => LOOPBACK.test(host)
export const isLoopbackUrl = (url: string): boolean => isLoopbackHost(URL.parse(url)?.hostname ?? '')
