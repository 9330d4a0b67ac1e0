# Texts in brackets that end with a colon, and what goes on over several lines
version: "3.8"
services:
  web:
    image: app:1
    command: [a:, b, c::]
    environment: {A:, B: b:, C: , "D":d,
      E: e
        f}
    labels: [
      a:,
      b=c
      ]
  quoted:
    image: app:1
    command: [ "a?", ":b", http://x:80/y,
      -,
        "c
      d" ]
    environment: {A: !mine 012, B: !!str 012, C: !!int "012"}
