version: "3.8"
services:
  resolver:
    image: app:1
    dns: 8.8.8.8
    dns_search: example.com
    extra_hosts:
      - "somehost:162.242.195.82"
      - "other.host:50.31.209.229"
      - "six:2001:db8::1"
  resolvers:
    image: app:1
    dns: ["9.9.9.9", "1.1.1.1"]
    dns_search: [dc2.example.com, dc1.example.com]
    extra_hosts:
      zulu: 10.0.0.2
      alpha: 10.0.0.1
  empty:
    image: app:1
    dns: []
    dns_search: []
    extra_hosts: []
