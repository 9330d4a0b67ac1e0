const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[?::1\]?)$/i

export const isLoopbackHost = (host: string): boolean => LOOPBACK.test(host)
export const isLoopbackUrl = (url: string): boolean => isLoopbackHost(URL.parse(url)?.hostname ?? '')
