// Labels that are known to work with Traefik 3.7.9. Integration tests check them against a real Traefik, and
// unit tests use them as expected values.
export const verifiedTraefikLabels = {
  'traefik.enable': 'true',
  'traefik.http.routers.shop.rule': 'Host(`shop.example.com`)',
  'traefik.http.routers.shop.entrypoints': 'websecure',
  'traefik.http.routers.shop.middlewares': 'shop-retry',
  'traefik.http.routers.shop.tls': 'true',
  'traefik.http.routers.shop.tls.certresolver': 'letsencrypt',
  'traefik.http.routers.shop-http.rule': 'Host(`shop.example.com`)',
  'traefik.http.routers.shop-http.entrypoints': 'web',
  'traefik.http.routers.shop-http.middlewares': 'shop-retry',
  'traefik.http.middlewares.shop-retry.retry.attempts': '5',
  'traefik.http.middlewares.shop-retry.retry.initialinterval': '50ms',
  'traefik.http.middlewares.shop-retry.retry.status': '502',
  'traefik.http.services.shop.loadbalancer.server.port': '80',
  'traefik.swarm.network': 'traefik',
}
