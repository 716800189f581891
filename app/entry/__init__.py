"""The ways to start Swarmscope: from the command line, in a browser, and for a visitor of the web server."""
