# Images of the three daemons, which also fit Slinky's operator for Kubernetes (docs/start/deployment.md).
#
#   podman build -f docker/Dockerfile --target flurmctld -t flurmctld .      # or flurmnd, or flurmdbd

# The same stage as in Dockerfile.flurm-migration, so that an engine compiles once for both.
FROM debian:12 AS build
COPY tools/install-packages tools/packages* /source/tools/
RUN /source/tools/install-packages build
COPY . /source
ARG CMAKE_OPTIONS=
RUN /source/docker/images/compile.sh $CMAKE_OPTIONS

# Debian 13, because the clients of Debian 12 do not know auth/slurm. The operator runs daemons as user and group 401.
FROM debian:13 AS base
RUN groupadd --system --gid 401 slurm && useradd --system --uid 401 --gid 401 --home-dir /nonexistent --shell /usr/sbin/nologin slurm
COPY --from=build /etc/apt/sources.list.d/debian.sources /usr/local/share/flurm/build.sources
COPY docker/images/install-packages.sh /usr/local/share/flurm/
RUN /usr/local/share/flurm/install-packages.sh ca-certificates tini

# The operator's hooks and sidecars call scontrol, and jobs call srun. The standalone sysusers keeps systemd out. The key that
# munge generates must not be in an image.
FROM base AS clients
RUN /usr/local/share/flurm/install-packages.sh slurm-client slurm-wlm-jwt-plugin procps systemd-standalone-sysusers && \
    rm /etc/munge/munge.key

FROM clients AS flurmctld
COPY --from=build /image/flurm.depends /image/flurmctld.depends /usr/local/share/flurm/
RUN /usr/local/share/flurm/install-packages.sh && ln -s flurmctld /usr/local/sbin/slurmctld && \
    install -d -o slurm -g slurm /run/slurmctld /var/spool/slurmctld /var/log/slurm
COPY --from=build /image/license /image/flurm /image/flurmctld /usr/local/
COPY docker/images/start-flurmctld.sh /usr/local/sbin/
USER 401:401
EXPOSE 6817
ENTRYPOINT ["tini", "--", "start-flurmctld.sh"]

FROM clients AS flurmnd
COPY --from=build /image/flurmnd.depends /usr/local/share/flurm/
RUN /usr/local/share/flurm/install-packages.sh && ln -s flurmnd /usr/local/sbin/slurmd
COPY --from=build /image/license /image/flurmnd /usr/local/
COPY docker/images/start-flurmnd.sh /usr/local/sbin/
EXPOSE 6818
ENTRYPOINT ["tini", "--", "start-flurmnd.sh"]

# SOCI loads its backends at run time, so no program lists them.
FROM base AS flurmdbd
COPY --from=build /image/flurmdbd.depends /usr/local/share/flurm/
RUN /usr/local/share/flurm/install-packages.sh libsoci-mysql4.0 libsoci-postgresql4.0 && \
    ln -s flurmdbd /usr/local/sbin/slurmdbd && install -d -o slurm -g slurm /run/slurmdbd
COPY --from=build /image/license /image/flurmdbd /usr/local/
USER 401:401
EXPOSE 6819
ENTRYPOINT ["tini", "--", "flurmdbd", "-D"]
