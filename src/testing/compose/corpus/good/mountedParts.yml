version: "3.13"
services:
  web:
    image: app:1
    volumes:
      - type: volume
        source: site
        target: /pages
        volume:
          subpath: public/pages
      - type: volume
        source: theirs
        target: /logs
        volume: {nocopy: true, subpath: web}
      - type: volume
        target: /cache
        volume: {subpath: dropped}
      - type: image
        source: assets:${EMPTY:-2}
        target: /assets
volumes:
  site:
  theirs: {external: true}
