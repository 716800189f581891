"""The scenario of `swarmscope watch otlp`. app/runs/real_programs/watch/otlp turns the spans into its commands."""
