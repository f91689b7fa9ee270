# In the folder of an unpacked release:    docker build --tag wordraft .
# The program needs only glibc.
FROM debian:13-slim
COPY wordraft /wordraft
COPY LICENSE-* /usr/share/doc/wordraft/
RUN ln -s /wordraft /usr/local/bin/wordraft
COPY --chown=65532:65532 data /data
USER 65532:65532
# Temporary files can be large, so they belong on the volume too.
ENV XDG_DATA_HOME=/data TMPDIR=/data
VOLUME /data
EXPOSE 3000
ENTRYPOINT ["/wordraft"]
CMD ["relay", "--listen", "0.0.0.0:3000", "--nodes", "1", "--data", "/data/relay", "--tls"]
