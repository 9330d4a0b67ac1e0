/**
 * Maps each template's hash to the hash that deployed stacks recorded for the same files, which also covered
 * the description. Any later edit produces a hash that is not listed here, and counts as an update.
 */
export const DIGEST_ALIASES: ReadonlyMap<string, string> = new Map([
  ['b20e18fa0c20ea22', '8f59b19914d57499'], // actual
  ['3bb66ac76af7474f', '219b7a0c03ddfc21'], // adguard-home
  ['2ad8ed6e7f256eff', '794a14367534ce2c'], // audiobookshelf
  ['34a06cee8f683151', '7a5de301e58613fa'], // cron-job
  ['821524245b8b8f17', '452fc1f683792205'], // ghost
  ['bf6e15b4f16d90eb', 'a38807ee5b8d8758'], // gitea
  ['a499a4d083cf352b', '5fd3c9b4f3179eac'], // immich
  ['7c6899a3eb435a2d', '20085bea38242355'], // jellyfin
  ['baab9b74c828c434', '774359512b065e8c'], // matomo
  ['c41d1f2c2349aa39', 'bc697c3ee22746d7'], // mealie
  ['507fc3f253156b4c', '153440b4f65ca252'], // miniflux
  ['5b7886ef65c93cc0', '47e53adeea6c63c1'], // monitoring
  ['51b4bfd765a3f978', '4bc8ce431c0a4189'], // n8n
  ['d2dd36a5f898b529', 'c870316d35e1408e'], // navidrome
  ['a46623894ce18953', '2208ae434b1369db'], // nextcloud
  ['cbb02c237e728113', '2b7486d64bbb0369'], // ntfy
  ['700ac15095d0f299', 'bc45708ded99156d'], // registry
  ['35c9a7cd08d5c9b1', '6c469faa2a2b272c'], // syncthing
  ['480c5b4e39480ca5', 'aaec21199c477d56'], // traefik
  ['922314fe73d3d5d8', '69a79ca462f80506'], // umami
  ['7b2ae7e8f3984586', '64bc9a2105708678'], // uptime-kuma
  ['2692d846ff94e072', 'fcaf73616c6aa9cc'], // vaultwarden
  ['a9b2bf8240aaf545', '8ecde591f832fdca'], // vikunja
  ['657c7934153b7fe6', '57ce2132201630c8'], // web-database
  ['420132c267a66d2a', '9e3feb0c974283c0'], // wordpress
])
