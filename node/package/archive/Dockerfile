# The agent alone, from what lies in this folder: docker build -t stagger .
FROM scratch
COPY usr/local/bin/stagger /usr/bin/stagger
COPY ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY usr/local/share/doc/stagger/LICENSE usr/local/share/doc/stagger/sbom.json /usr/share/doc/stagger/
COPY usr/local/share/doc/stagger/licences /usr/share/doc/stagger/licences
VOLUME /etc/stagger
ENTRYPOINT ["/usr/bin/stagger"]
CMD ["run", "--config", "/etc/stagger/agent.conf"]
