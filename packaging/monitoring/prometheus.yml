# List all controllers. Each reports values for the whole cluster, so aggregate with max(), not sum().
# With PrivateData=jobs or nodes, /metrics needs a token or MetricsParameters=ignore_private_data; see docs/operate/monitoring.md.
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: flurm
    scrape_interval: 15s
    static_configs:
      - targets: [controller1:9090, controller2:9090, controller3:9090]
