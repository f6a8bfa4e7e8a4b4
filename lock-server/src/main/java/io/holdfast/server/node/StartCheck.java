package io.holdfast.server.node;

import io.holdfast.server.access.PortSecurity;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.tls.TlsProblems;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks whether a node can start on this machine, without starting it. */
public final class StartCheck {
    private StartCheck() {}

    /**
     * Reads a configuration and the certificates, keys and access tokens that it names.
     *
     * @param file the configuration
     * @return its content
     * @throws ConfigException if the file is not valid
     * @throws StartException if a file that it names is not valid
     */
    public static ServerConfig configuration(Path file) throws ConfigException, StartException {
        ServerConfig config = ConfigFile.load(file);
        PortSecurity unused = security(config);
        return config;
    }

    static PortSecurity security(ServerConfig config) throws StartException {
        try {
            return PortSecurity.of(config);
        } catch (IOException e) {
            throw new StartException(config.file() + ": " + e.getMessage());
        }
    }

    /**
     * Checks the certificates of a node, and which of its ports are open to everybody.
     *
     * @param config the node
     * @return the problems, which do not keep the node from starting
     * @throws StartException if a file that the configuration names is not valid
     */
    public static List<String> encryptionProblems(ServerConfig config) throws StartException {
        List<String> problems = new ArrayList<>();
        TlsProblems.openRaftPort(config).ifPresent(it -> problems.add(it.message()));
        security(config).certificates().ifPresent(certificates -> {
            HealthRule.certificate(certificates.expires(), certificates.lifetime(), Instant.now())
                    .ifPresent(it -> problems.add(it.message()));
            certificates.problems().forEach(it -> problems.add(it.message()));
        });
        return problems;
    }

    /**
     * Checks the data folder of a node.
     *
     * @param config the node
     * @return whether another process uses the folder now, which usually means that the node already runs
     * @throws StartException if the node cannot use the folder
     */
    public static boolean isFolderInUse(ServerConfig config) throws StartException {
        if (DataFolder.inspect(config)) {
            return true;
        }
        Optional<String> owner = FolderOwner.problem(config.data());
        if (owner.isPresent()) {
            throw DataFolder.refused(config, "cannot be used: " + owner.get());
        }
        return false;
    }
}
