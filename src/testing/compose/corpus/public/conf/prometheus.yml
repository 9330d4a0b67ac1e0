global: {scrape_interval: 15s}
