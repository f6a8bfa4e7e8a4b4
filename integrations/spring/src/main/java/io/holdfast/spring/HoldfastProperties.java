package io.holdfast.spring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the Holdfast client in a Spring Boot application.
 *
 * @param endpoints some nodes, each HOST:PORT; the client finds the others
 * @param timeout how long a call searches for a leader that answers
 * @param namespace the first part of all lock names; empty for none
 * @param clusterIdentity the identity of the only cluster that the application may use; empty for any
 * @param accessToken the access token, if the nodes require one
 * @param accessTokenFile a file with the access token, which is read again when it changes
 * @param allowUnencryptedToken whether the access token may be sent to other hosts without TLS
 * @param tls encrypted connections
 * @param registry the locks of Spring Integration
 * @param leader the leader election
 * @param locked the methods with {@link Locked}
 */
@ConfigurationProperties("holdfast")
public record HoldfastProperties(
        @DefaultValue("127.0.0.1:7401") List<String> endpoints,
        @DefaultValue("10s") Duration timeout,
        @DefaultValue("") String namespace,
        @DefaultValue("") String clusterIdentity,
        @Nullable String accessToken,
        @Nullable Path accessTokenFile,
        @DefaultValue("false") boolean allowUnencryptedToken,
        @DefaultValue Tls tls,
        @DefaultValue Registry registry,
        @DefaultValue Leader leader,
        @DefaultValue LockedMethods locked) {
    /** Refuses two access tokens. */
    public HoldfastProperties {
        if (accessToken != null && accessTokenFile != null) {
            throw new IllegalArgumentException(
                    "holdfast.access-token and holdfast.access-token-file are both set; remove one of them");
        }
    }

    /**
     * Encrypted connections. All files are in PEM format.
     *
     * @param enabled whether to encrypt connections; each of the files switches this on unless it is set to false
     * @param ca the authority that signs the certificates of the nodes; by default those that the JVM trusts
     * @param certificate the application's own certificate, if the nodes require one
     * @param key the private key of that certificate
     */
    public record Tls(
            @DefaultValue("false") boolean enabled,
            @Nullable Path ca,
            @Nullable Path certificate,
            @Nullable Path key) {
        /** Switches encryption on if a file is given. */
        public Tls {
            enabled = enabled || ca != null || certificate != null || key != null;
        }
    }

    /**
     * The locks of Spring Integration.
     *
     * @param ttl how long a lock stays locked after its process has died
     */
    public record Registry(@DefaultValue("10s") Duration ttl) {}

    /**
     * The methods with {@link Locked}.
     *
     * @param joinTestTransaction whether such a method runs inside an open transaction instead of refusing it; only for
     *     tests that roll back, because that transaction can have read old values
     */
    public record LockedMethods(@DefaultValue("false") boolean joinTestTransaction) {}

    /**
     * The leader election.
     *
     * @param role the role for which this application is a candidate, and the name of its lock; without it, there is no
     *     election
     * @param value what the application publishes while it is the leader, such as its address; by default a random id
     */
    public record Leader(
            @DefaultValue("") String role, @DefaultValue("") String value) {}
}
