/**
 * Maps the hash of each reworded template to its previous hash, so that rewording does not mark deployed
 * stacks as outdated. Any later edit produces a hash that is not listed here, and counts as an update.
 */
export const DIGEST_ALIASES: ReadonlyMap<string, string> = new Map([
  ['a41d15dc836a058a', '8f59b19914d57499'], // actual
  ['0fd03fbf9a73d861', '219b7a0c03ddfc21'], // adguard-home
  ['49a657b0822bee77', '794a14367534ce2c'], // audiobookshelf
  ['28a0dc5f2384be22', '7a5de301e58613fa'], // cron-job
  ['6a3253731c6e2770', 'a38807ee5b8d8758'], // gitea
  ['84640d0ef6063f35', '5fd3c9b4f3179eac'], // immich
  ['f51ab3b3d3c7f15e', '20085bea38242355'], // jellyfin
  ['bb02356eee591cbb', '774359512b065e8c'], // matomo
  ['230c2c8cf1f3d83e', '153440b4f65ca252'], // miniflux
  ['f631d5230f301c85', '47e53adeea6c63c1'], // monitoring
  ['e3783b241a00ec30', '4bc8ce431c0a4189'], // n8n
  ['582d41577738fec4', 'c870316d35e1408e'], // navidrome
  ['a888b4e05262e20b', '2208ae434b1369db'], // nextcloud
  ['b7d781fb5ad4816d', '2b7486d64bbb0369'], // ntfy
  ['16349d937fc9ab0f', '47b2437aaa03802f'], // paperless
  ['8d1155459fe65001', 'bc45708ded99156d'], // registry
  ['8808c26e528309bc', '6c469faa2a2b272c'], // syncthing
  ['bd9d02b3dadad200', '69a79ca462f80506'], // umami
  ['1251a7b1f86ec3bb', '64bc9a2105708678'], // uptime-kuma
  ['9eb2456001a037e4', 'fcaf73616c6aa9cc'], // vaultwarden
  ['5652584a94314e54', '57ce2132201630c8'], // web-database
])
